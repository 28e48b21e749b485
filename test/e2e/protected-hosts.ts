// Tests of passwords for single hosts. They run on the network of another test file.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import type { CheckResult } from '../../client/checks/check-result.ts'
import { findEdges } from '../../client/io/find-network.ts'
import { withRuleEdges } from '../../client/rules/rule-edges.ts'
import { addRule, type ChangedRule } from '../../client/rules/site-rules.ts'
import { until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import type { TeamNetwork } from './team-network.ts'

export function describeProtectedHosts(team: () => TeamNetwork): void {
  describe('a password for one host', () => {
    const [own, staging, live] = ['intranet.cdn.test', 'staging.hosts.test', 'www.hosts.test']
    const onServer = (line: string) => `${line} --data ${team().edges[0]!.data}`
    const json = <T>(line: string) => team().json<T>('server', onServer(line))
    const request = async () => ({
      network: await findEdges({ data: team().edges[0]!.data }),
      site: 'intranet',
    })
    const protect = async (hosts: string[], exempt?: string[]) =>
      addRule({
        ...(await request()),
        rule: { action: 'password', when: { hosts }, ...(exempt && { unless: { hosts: exempt } }) },
        password: 'sesame',
      })
    const remove = ({ id }: Pick<ChangedRule, 'id'>) => json(`rule remove intranet ${id} --yes`)
    const statusOf = async (host: string) => (await fetchSite(team().edges[0]!, host, '/')).status
    const questions = async (): Promise<CheckResult[]> => {
      const { stdout } = await team().run('server', onServer('doctor intranet --json'))
      return (JSON.parse(stdout).checks as CheckResult[]).filter(({ name }) => name === 'rules')
    }

    before(async () => {
      await mkdir(join(team().folder, 'intranet'))
      await writeFile(join(team().folder, 'intranet/index.html'), 'plans')
      await json('publish intranet intranet --yes')
    })

    test('a rule for the only host also covers the hosts that are added later', async () => {
      const added = await protect([own])
      await json('domain add hosts.test --unsigned')
      for (const name of ['staging', 'www']) await json(`domain dns set hosts.test ${name} SITE intranet`)
      await until(`${live} shows the site`, 60_000, async () => (await statusOf(live)) !== 421 || undefined)
      assert.deepEqual(await Promise.all([own, staging, live].map(statusOf)), [401, 401, 401])
      assert.deepEqual(await questions(), [])
      await remove(added)
    })

    test('the rule is refused until the hosts that stay open are named', async () => {
      await assert.rejects(protect([staging]), { message: RegExp(`open at ${own}.* ${live}$`) })
      await assert.rejects(protect([staging], [own]), { hint: RegExp(`--except-host '${live}'`) })
      const added = await protect([staging], [own, live])
      assert.deepEqual(await Promise.all([own, staging, live].map(statusOf)), [200, 401, 200])
      assert.deepEqual(await questions(), [])
      await remove(added)
    })

    test('doctor asks about a stored rule that names no open host', async () => {
      const rule = {
        action: 'block',
        when: { hosts: [staging] },
        unless: { addresses: ['192.0.2.1'] },
      } as const
      await withRuleEdges(await request(), 'manage', async edges =>
        edges.send(await edges.sign({ id: '0000beef', at: Date.now(), summary: 'office', rule }), undefined),
      )
      const [question] = await questions()
      assert.match(question!.what, RegExp(`^rule 0000beef of intranet protects ${staging}, .* at ${own}`))
      assert.match(question!.hint, RegExp(`--except-host '${own},${live}'`))
      await remove({ id: '0000beef' })
    })
  })
}

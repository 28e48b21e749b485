// Rule 30: a cut or damaged copy is refused, and replaces nothing. Rule 1 then checks the data that had to stay.

import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { damageFile, damageKinds } from '../../base/io/testing-damage.ts'
import { upgradePaths } from '../../cli/commands/upgrade/upgrade-note.ts'
import { backUp, writeRow } from './actions.ts'
import type { Host } from './host.ts'
import { Violation } from './model.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { alone, away } from './suffer.ts'

const rule = 30

export const damagedCopies: Steps = {
  'damaged copy of a server': alone(1, async soak => {
    const server = soak.pick(soak.network.edges)!
    await backUp(soak, server)
    const file = soak.backups.get(server)
    if (file === undefined) return impossible
    const folder = `/var/lib/${soak.unique('restored')}`
    const zeroed = `{ head -c 4096 ${file}; head -c 4096 /dev/zero; tail -c +8193 ${file}; }`
    for (const source of [`head -c -${soak.pick([1, 512, 4096])} ${file}`, zeroed])
      await requireRefusal(
        soak,
        server,
        `${source} | inxt edge restore - --data ${folder}`,
        /not a complete backup/,
      )
    if ((await server.run(`rmdir ${folder}`)).code !== 0)
      throw new Violation(rule, `a refused restore has left files in ${folder} of ${server}`)
    return undefined
  }),
  'damaged copy of a database': alone(1, async soak => {
    const site = soak.pick(soak.team.sitesOf('app'))
    if (site === undefined || !soak.troubles.isCalm) return impossible
    await soak.insist(() => writeRow(soak, site, 'a'))
    const [member, file] = [soak.memberFor(site), soak.unique('export')]
    await soak.insist(() => soak.as(member, `db export ${file} ${site.name} --database main`))
    const words = `db import /dev/stdin ${site.name} --database main --replace`
    const line = `head -n -2 ${file} | XDG_CONFIG_HOME=~/${member.name} inxt ${words}`
    return requireRefusal(soak, soak.network.laptop, line, /the SQL is incomplete/)
  }),
  'damaged copy from before an upgrade': alone(2, async soak => {
    const server = soak.pick(soak.network.edges)!
    const { note, saved } = upgradePaths(join(server.mountPoint, 'inxt'))
    const end = soak.troubles.begin(away(server))
    await server.stopEdge('SIGTERM')
    // The next start takes the data for that of another release, and saves it.
    await writeFile(note, JSON.stringify({ version: 1, release: '0.6.0 (commit 81fd706)' }))
    await server.startEdge()
    await server.untilReady()
    await server.stopEdge('SIGTERM')
    const file = soak.pick(['chain/blocks', 'stores.sqlite', 'values.sqlite', 'identity.pem'])!
    if (soak.chance(0.3)) await rm(join(saved, file))
    else await damageFile(join(saved, file), soak.pick(damageKinds)!, 0)
    await requireRefusal(
      soak,
      server,
      'inxt edge restore --before-upgrade',
      new RegExp(`is damaged: .*${file}`),
    )
    await rm(saved, { recursive: true })
    await server.startEdge()
    await server.untilReady()
    end()
  }),
}

export async function requireRefusal(soak: Soak, host: Host, line: string, reason: RegExp): Promise<void> {
  const { code, stdout, stderr } = await host.run(`${line} --json`)
  soak.log(`  ${host}: ${line} → exit code ${code}`)
  if (code === 0 || !reason.test(stdout))
    throw new Violation(rule, `\`${line}\` does not refuse the damaged copy: ${stdout}${stderr}`)
  for (const fact of soak.team.facts.values()) fact.isTouched = true
}

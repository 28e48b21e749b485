// Tests of the records that a team, a customer and a router share. They run on the network of another test file.

import assert from 'node:assert/strict'
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { before, describe, test } from 'node:test'
import type { RecordChange } from '../../client/domains/change-zone.ts'
import type { TeamNetwork } from './team-network.ts'

const [own, other] = ['customer.test', '0/26.9.0.192.in-addr.arpa']

export function describeTeamRecords(network: () => TeamNetwork): void {
  describe('the records of a customer', () => {
    const asAgency = <T>(line: string) =>
      network().json<T>('server', `${line} --data ${network().edges[0]!.data}`)
    const asCustomer = (line: string) => network().json<RecordChange>('customer', line)
    async function refusal(line: string): Promise<string> {
      const { code, stderr } = await network().run('customer', line)
      assert.notEqual(code, 0, line)
      return stderr
    }

    before(async () => {
      const folder = join(network().folder, 'provider')
      await mkdir(folder)
      await writeFile(join(folder, `${own}.zone`), '@ 60 MX 10 a.example.net.\n@ 60 MX 20 b.example.net.\n')
      await writeFile(join(folder, 'reverse'), `$ORIGIN ${other}.\n1 60 PTR host.example.net.\n`)
      await asAgency('domain add ./provider --unsigned')
      const { invitation } = await asAgency<{ invitation: string }>(
        `network invite publisher --domain ${own}`,
      )
      await asCustomer(`network join ${invitation} --as customer`)
    })

    test('a member who is invited to a domain lists and changes no other', async () => {
      const { stdout } = await network().run('customer', 'domain dns list')
      assert.deepEqual(stdout.trim().replace(/ +/g, ' ').split('\n ').slice(1), [
        `${own} 60 MX 10 a.example.net.`,
        `${own} 60 MX 20 b.example.net.`,
      ])
      assert.match(await refusal(`domain dns remove ${other} 1 PTR`), /customer has no right/)
    })

    test('undo skips the changes of colleagues and keys, and only the last MX record is guarded', async () => {
      await asCustomer(`key dns add ${own} router --name home --out router.key`)
      await asCustomer(`domain dns remove ${own} @ MX 20 b.example.net.`)
      assert.match(await refusal(`domain dns remove ${own} @ MX 10 a.example.net.`), /--drop-mx/)
      await asCustomer(`domain dns remove ${own} @ MX --drop-mx`)
      await asCustomer(`domain dns set ${own} home A 192.0.2.7 --key router.key`)
      await assert.rejects(asAgency(`domain dns undo ${own}`), /created or imported the zone/)
      const { change } = await asAgency<RecordChange>(`domain dns set ${own} note TXT agency`)
      const undo = async (more = '') => (await asCustomer(`domain dns undo ${own}${more}`)).difference
      assert.deepEqual(await undo(), ['+ @ 60 MX 10 a.example.net.'])
      assert.deepEqual(await undo(' --key router.key'), ['- home 300 A 192.0.2.7'])
      assert.match(await refusal(`domain dns undo ${own} --key router.key`), /no change of yours/)
      assert.deepEqual(await undo(` ${change}`), ['- note 300 TXT "agency"'])
    })

    test('the export of all domains replaces no file, and is read back as the same zones', async () => {
      assert.match(await refusal('domain dns export --out provider'), /provider is not empty/)
      await asAgency(`network role customer publisher --domain ${own} --domain ${other}`)
      await asCustomer('domain dns export --out saved')
      const files = await readdir(join(network().folder, 'saved'))
      assert.deepEqual(files, ['0_26.9.0.192.in-addr.arpa.zone', `${own}.zone`])
      const { stdout } = await network().run('customer', 'domain add ./saved --unsigned')
      assert.match(stdout, /0 added, 2 already there, 0 failed/)
    })
  })
}

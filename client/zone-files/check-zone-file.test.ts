import assert from 'node:assert/strict'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { checkZoneFile } from './check-zone-file.ts'

const head =
  '$TTL 300\n@ SOA ns.example.net. ada.example.net. 1 7200 3600 1209600 300\n@ NS ns.example.net.\n'

test('warns of the garbled records of a zone file, and of no valid one', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-check-'))
  const file = join(folder.path, 'zone')
  const warningsOf = async (data: string): Promise<string> => {
    await writeFile(file, `${head}@ TXT ${data}\n`)
    return (await checkZoneFile({ file, zone: 'example.com' })).warnings.join()
  }
  assert.match(await warningsOf('"\\"v=spf1 mx -all\\""'), /SPF record of example.com has a quote/)
  assert.match(await warningsOf('"v=spf1 mx" "-all"'), /invalid term "mx-all"/)
  assert.match(await warningsOf('"v=spf1 ipv4:192.0.2.1 -all"'), /invalid term "ipv4:192.0.2.1"/)
  assert.equal(await warningsOf('"v=spf1 ip4:192.0.2.1 " "-all"'), '')
})

import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type AddDomainsRequest, addDomains } from './add-domains.ts'
import { openKeys } from './zone-keys.ts'

const soa = '$TTL 60\n@ SOA ns.example.net. host.example.net. 1 1 1 1 1\n'

async function folderWith(t: TestContext, files: Record<string, string>): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-exports-'))
  t.after(() => rm(folder, { recursive: true }))
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text)
  return folder
}

/** The request has no chain, so it works only if every file fails. */
async function errorsOf(t: TestContext, files: Record<string, string>) {
  const request = { network: { suffix: 'cdn.example' }, folder: await folderWith(t, files) }
  const { domains } = await addDomains(request as AddDomainsRequest)
  return Object.fromEntries(domains.map(({ file, error }) => [basename(file!), error!.message]))
}

test('two exports of one zone are both refused', async t => {
  const errors = await errorsOf(t, { 'db.example.com': soa, 'example.com.zone': soa })
  assert.equal(Object.values(errors).filter(text => /more than once/.test(text)).length, 2)
})

test('neither an old copy nor an included part stands in for an export with an error', async t => {
  const errors = await errorsOf(t, {
    'db.example.com': `${soa}$INCLUDE example.com.hosts\nmail A 192.0.2\n`,
    'example.com.hosts': 'www 60 A 192.0.2.1\n',
    'example.org.zone': `${soa}mail A 192.0.2\n`,
    'example.org.zone.old': soa,
  })
  assert.match(errors['db.example.com']!, /db\.example\.com:4:/)
  assert.match(errors['example.com.hosts']!, /example\.com is given more than once/)
  assert.match(errors['example.org.zone.old']!, /example\.org is given more than once/)
})

test('a key folder that cannot be made is a Fault, which stops no other domain', async t => {
  const keys = join(await folderWith(t, { file: '' }), 'file', 'keys')
  const passphrases = { forOpening: async () => '', forSealing: async () => undefined }
  await assert.rejects(openKeys({ zone: 'example.com', keys }, passphrases), { code: 'state/unwritten' })
})

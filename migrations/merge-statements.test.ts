import assert from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { Wallet } from 'ethers'
import { readMarks, writeMark } from '../base/io/damage-marks.ts'
import { silentLog } from '../base/io/log.ts'
import { settingsFrom } from '../config/merge-settings.ts'
import { networkIdOf } from '../registry-contract/deployment/contract-addresses.ts'
import { readAddresses } from '../registry-contract/io/deployment/read-contract-addresses.ts'
import { noteText } from '../registry-contract/signed/version-note.ts'
import { convertFolder } from './convert-folder.ts'

const addressFile = join(import.meta.dirname, '../test/releases/0.1.0/addresses.json')
const settings = { ...settingsFrom([]), 'chain.addresses': addressFile }

function openFolder(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'inxt-statements-'))
  t.after(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'statements'))
  return {
    folder,
    write: (file: string, json: object) =>
      writeFileSync(join(folder, file), JSON.stringify({ version: 1, ...json })),
    convert: () => convertFolder({ folder, settings, log: silentLog }),
    read: (kind: string) =>
      JSON.parse(readFileSync(join(folder, 'statements', `${kind}.json`), 'utf8')).statements,
  }
}

test('the statements of a former file come before those of the table, which therefore win', async t => {
  const { folder, write, convert, read } = openFolder(t)
  write('newer-rules.json', { statements: [['shop', 'copied']] })
  write('statements/rules.json', { statements: [['shop', 'later']] })
  write('pins.json', { notes: [['shop', 'pin']] })
  await convert()
  assert.deepEqual(
    [read('rules').flat(), read('pins').flat()],
    [
      ['shop', 'copied', 'shop', 'later'],
      ['shop', 'pin'],
    ],
  )
  for (const file of ['newer-rules.json', 'pins.json']) assert.ok(!existsSync(join(folder, file)))
})

test('a list of versions gets its signer', async t => {
  const { write, convert, read } = openFolder(t)
  const wallet = Wallet.createRandom()
  const owner = wallet.address.toLowerCase()
  const root = 'bafybeid6naex3d7nhvwyw4t54wfyjfxx32xnwfxrd7n23gy3lsk3peful4'
  const unsigned = { at: 1, isPreview: false, versions: [{ root, at: 1 }] }
  const network = networkIdOf((await readAddresses(addressFile))!)
  const note = { ...unsigned, signature: await wallet.signMessage(noteText(network, 'shop', unsigned)) }
  write('kept-versions.json', { names: [{ label: 'shop', owner, notes: [note] }] })
  await convert()
  assert.deepEqual(read('versions'), [['shop', { owner, by: owner, note }]])
})

test('the damage of a former file becomes that of the table', async t => {
  const { folder, convert } = openFolder(t)
  writeFileSync(join(folder, 'pins.json'), '{"version":1,"no')
  writeMark(folder, { file: 'kept-versions.json', part: '', what: 'it is empty', hadPeers: true })
  await convert()
  assert.deepEqual(Array.from(readMarks(folder).values(), ({ file, hadPeers }) => [file, hadPeers]).sort(), [
    ['statements/pins.json', false],
    ['statements/versions.json', true],
  ])
})

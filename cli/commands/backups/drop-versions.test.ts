import assert from 'node:assert/strict'
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import * as v from 'valibot'
import { privateKeySigner } from '../../../registry-contract/io/wallet/key-signer.ts'
import { signerOfNote } from '../../../registry-contract/signed/version-note.ts'
import { versionTag } from '../../../services/partners/backups/access-list.ts'
import { noteSchema } from '../../../services/publish/note-statements.ts'
import { dropVersions } from './drop-versions.ts'
import { readStatements, writeStatements } from './saved-statements.ts'

const rootOf = (letter: string): string => `bafybeia${letter.repeat(50)}a`
const [live, kept, preview] = [rootOf('l'), rootOf('k'), rootOf('p')]
const noted = (isPreview: boolean, ...roots: string[]) => {
  const note = {
    at: 9,
    isPreview,
    versions: roots.map(root => ({ root })),
    signature: `0x${'a'.repeat(130)}`,
  }
  return ['shop', { owner: 'team', by: 'ada', note }] as const
}

test('a version stays only in the role that it still has, and a shortened list has a valid signature', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-dropped-'))
  await writeStatements(folder.path, 'versions', [
    noted(false, live, preview, kept),
    noted(true, preview),
    noted(true, kept),
  ])
  const file = join(folder.path, 'previews.json')
  const previews = [preview, kept].map(root => ({ name: 'shop', root, expiresAt: 9 }))
  await writeFile(file, JSON.stringify({ version: 1, previews }))
  const versions = [versionTag(kept, false), versionTag(preview, true)]
  const sites = new Map([['shop', { state: 'live', closing: [], allowing: [], versions }]])
  const key = { signer: privateKeySigner(`0x${'1'.repeat(64)}`), network: 'test' }
  await dropVersions(folder.path, [{ sites, deny: { own: '', others: [] } }], new Map([['shop', live]]), key)
  const [list, ...others] = await readStatements(folder.path, 'versions')
  const { by, note } = v.parse(noteSchema, list![1])
  assert.deepEqual(note.versions, [{ root: live }, { root: kept }])
  assert.equal(signerOfNote('test', 'shop', note), by)
  assert.deepEqual(others, [noted(true, preview)])
  assert.deepEqual(JSON.parse(await readFile(file, 'utf8')).previews, previews.slice(0, 1))
})

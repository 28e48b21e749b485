// Root works in the folder of a service, which has put links in place of its files.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { after, describe, test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { secretHeaders } from '../../../base/io/local-secret.ts'
import { readAsOwner, runAsOwner } from '../../../local-resolver/io/files-as-owner.ts'
import { readPrevious, saveImport } from '../../../local-resolver/io/import-settings.ts'
import { draftConfiguration, writeDraft } from './configuration-draft.ts'
import { offerPageSecret } from './offer-page-secret.ts'

const service = 12_345
const top = fs.mkdtempSync(join(tmpdir(), 'inxt-links-'))
after(() => fs.rmSync(top, { recursive: true }))
const state = join(top, 'state')
const outside = join(top, 'outside')
const file = join(state, 'inxt/resolver.yaml')
const usersFile = join(top, 'user/resolver.yaml')
const secretName = 'page-127.0.0.1-1.secret'
/** Is in each file outside. */
const mark = 'f'.repeat(64)

function put(path: string, text: string): void {
  fs.mkdirSync(dirname(path), { recursive: true })
  fs.writeFileSync(path, text, { mode: 0o400 })
}

/** As for a dynamic user, root's link leads to the folder, whose parent the service cannot enter. */
function layOut(): void {
  for (const name of fs.readdirSync(top)) fs.rmSync(join(top, name), { recursive: true })
  fs.mkdirSync(join(top, 'private/inxt/lists'), { recursive: true })
  fs.symlinkSync('private', state)
  put(file, 'rules: [own.example]\n')
  put(join(dirname(file), secretName), `inxt_local_${'0'.repeat(64)}`)
  for (const { path } of filesIn(join(top, 'private'))) fs.chownSync(path, service, 0)
  put(usersFile, 'block: [lists/a.txt]\n')
  put(join(top, 'user/lists/a.txt'), 'a.example\n')
  for (const name of ['resolver.yaml', 'lists/a.txt']) put(join(outside, name), `passwordHash: ${mark}\n`)
  put(join(outside, secretName), `inxt_local_${mark}`)
}

function filesIn(folder: string): { path: string; stats: fs.Stats }[] {
  const stats = fs.lstatSync(folder)
  const names = stats.isDirectory() ? fs.readdirSync(folder) : []
  return [{ path: folder, stats }, ...names.flatMap(name => filesIn(join(folder, name)))]
}

function describeOutside(): unknown {
  return filesIn(outside).map(({ path, stats }) => {
    const text = stats.isFile() && fs.readFileSync(path, 'utf8')
    return [path, stats.ino, stats.uid, stats.mode, stats.mtimeMs, text]
  })
}

function replace(path: string, target: string, link: (target: string, path: string) => void): void {
  if (fs.existsSync(path)) fs.renameSync(path, join(state, `moved-${basename(path)}`))
  link(target, path)
}

function replaceFiles(link: (target: string, path: string) => void): void {
  for (const name of ['resolver.yaml', secretName])
    replace(join(dirname(file), name), join(outside, name), link)
}

const swaps: Record<string, () => void> = {
  'the folder': () => replace(dirname(file), outside, fs.symlinkSync),
  'a folder in it': () => replace(join(dirname(file), 'lists'), join(outside, 'lists'), fs.symlinkSync),
  'the files': () => replaceFiles(fs.symlinkSync),
  'the files, by hard links': () => replaceFiles(fs.linkSync),
}

/** Each returns what it has read. */
const operations: Record<string, () => Promise<unknown>> = {
  async import() {
    const previous = await readPrevious(file)
    await saveImport(previous, 'rules: [new.example]\n', new Map([['rules.txt', 'more.example\n']]))
    return previous.text
  },
  async 'an installation that adds settings'() {
    const draft = await draftConfiguration([file], true)
    await writeDraft(file, draft)
    return draft
  },
  'an installation that takes files over': async () =>
    writeDraft(file, await draftConfiguration([usersFile], false)),
  async 'a command that sends the secret'() {
    const before = process.env['XDG_CACHE_HOME']
    process.env['XDG_CACHE_HOME'] = state
    const page = offerPageSecret({ address: '127.0.0.1', port: 1 })
    if (before === undefined) delete process.env['XDG_CACHE_HOME']
    else process.env['XDG_CACHE_HOME'] = before
    return secretHeaders(page, '/status')
  },
}

const isRoot = process.platform === 'linux' && process.getuid?.() === 0

describe('root in the folder of the service', { skip: !isRoot && 'needs root on Linux' }, () => {
  for (const [name, operation] of Object.entries(operations))
    test(`${name} neither reads nor changes a file outside`, async () => {
      for (const [swapped, swap] of Object.entries(swaps)) {
        layOut()
        const before = describeOutside()
        swap()
        const result = await operation().catch(error => {
          if (!isFault(error)) throw error
          return error.message
        })
        assert.deepEqual(describeOutside(), before, swapped)
        const copies = filesIn(join(top, 'private'))
          .filter(({ stats }) => stats.isFile() && stats.nlink === 1)
          .map(({ path }) => fs.readFileSync(path, 'utf8'))
        assert.ok(!JSON.stringify([result, copies]).includes(mark), swapped)
      }
    })

  test('the work has nothing of root, so the moment of a swap does not matter', () => {
    layOut()
    const script = 'echo $(id -ru) $(id -u) $(id -G) $HOME; test $(cut -d " " -f 6 /proc/$$/stat) = $$'
    assert.equal(runAsOwner(file, script).toString(), `${service} ${service} 65534\n`)
  })

  test('without a link, the work is done', async () => {
    layOut()
    assert.match(JSON.stringify(await operations['a command that sends the secret']!()), /inxt_local_0{64}/)
    assert.equal(await operations['import']!(), 'rules: [own.example]\n')
    await operations['an installation that takes files over']!()
    assert.equal(fs.readFileSync(join(dirname(file), 'lists/a.txt'), 'utf8'), 'a.example\n')
    for (const { path, stats } of filesIn(dirname(file))) assert.equal(stats.uid, service, path)
    assert.equal(fs.statSync(file).mode & 0o777, 0o600)
  })

  test('only a missing file counts as missing, and a named pipe does not block', async () => {
    layOut()
    await assert.rejects(readAsOwner(file, 5), /larger than the limit/)
    fs.rmSync(file)
    assert.equal(await readAsOwner(file, 5), undefined)
    execFileSync('mkfifo', [file])
    await assert.rejects(readPrevious(file), /resolver.yaml: is not a regular file/)
    fs.chmodSync(dirname(file), 0)
    await assert.rejects(readPrevious(file), /resolver.yaml: Permission denied/)
  })
})

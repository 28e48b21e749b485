// Root works in the folder of a service, which swaps in a link before each of root's file operations in turn.

import assert from 'node:assert/strict'
import { createHook } from 'node:async_hooks'
import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { after, describe, test } from 'node:test'
import { isFault } from '../../../base/fault.ts'
import { temporaryFileFor } from '../../../base/io/file.ts'
import { giveToOwner, removeGuarded, touchGuarded } from '../../../base/io/guarded-files.ts'
import { secretHeaders } from '../../../base/io/local-secret.ts'
import { readPrevious, saveImport } from '../../../local-resolver/io/import-settings.ts'
import { draftConfiguration, writeDraft } from './configuration-draft.ts'
import { offerPageSecret } from './offer-page-secret.ts'

const service = 12_345
// A disk would be flushed thousands of times.
const top = fs.mkdtempSync(join(fs.existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'inxt-links-'))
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

/** As with systemd, root's link leads to the folder. The files in it are root's, as before a repair. */
function layOut(): void {
  for (const name of fs.readdirSync(top)) fs.rmSync(join(top, name), { recursive: true })
  fs.mkdirSync(join(top, 'private/inxt/lists'), { recursive: true })
  fs.symlinkSync('private', state)
  for (const folder of [state, dirname(file)]) fs.chownSync(folder, service, service)
  put(file, 'rules: [own.example]\n')
  put(join(dirname(file), secretName), `inxt_local_${'0'.repeat(64)}`)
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

/** Takes the names of the present and the next temporary file. */
function replaceTemporaryFiles(link: (target: string, path: string) => void): void {
  const last = Number(/(\d+)\.half$/.exec(temporaryFileFor(file))![1])
  for (const number of [last - 1, last + 1])
    replace(`${file}.${process.pid}-${number}.half`, join(outside, 'resolver.yaml'), link)
}

const swaps: Record<string, () => void> = {
  'the folder': () => replace(dirname(file), outside, fs.symlinkSync),
  'a folder in it': () => replace(join(dirname(file), 'lists'), join(outside, 'lists'), fs.symlinkSync),
  'the files': () => replaceFiles(fs.symlinkSync),
  'the files, by hard links': () => replaceFiles(fs.linkSync),
  'temporary files, by hard links': () => replaceTemporaryFiles(fs.linkSync),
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
  'undoing an installation': () => removeGuarded(file),
  'a reload': () => touchGuarded(file),
  'a repair of the rights': () => giveToOwner(state),
  async 'a command that sends the secret'() {
    const before = process.env['XDG_CACHE_HOME']
    process.env['XDG_CACHE_HOME'] = state
    const page = offerPageSecret({ address: '127.0.0.1', port: 1 })
    if (before === undefined) delete process.env['XDG_CACHE_HOME']
    else process.env['XDG_CACHE_HOME'] = before
    return secretHeaders(page, '/status')
  },
}

/** Calls `swap` just before the file operation with the number `step`. */
async function runWithSwap(operation: () => Promise<unknown>, step: number, swap: () => void) {
  let steps = 0
  const hook = createHook({
    init(_id, type) {
      if (/^FSREQ/.test(type) && steps++ === step) swap()
    },
  }).enable()
  try {
    const result = await operation().catch(error => {
      if (!isFault(error)) throw error
      assert.doesNotMatch(error.message, /\/proc\//)
      return error.message
    })
    return { result, isSwapped: steps > step }
  } finally {
    hook.disable()
  }
}

const isRoot = process.platform === 'linux' && process.getuid?.() === 0

describe('root in the folder of the service', { skip: !isRoot && 'needs root on Linux' }, () => {
  for (const [name, operation] of Object.entries(operations))
    test(`${name} neither reads nor changes a file outside`, async () => {
      for (const [swapped, swap] of Object.entries(swaps))
        for (let step = 0; ; step++) {
          layOut()
          const before = describeOutside()
          const { result, isSwapped } = await runWithSwap(operation, step, swap)
          const when = `${swapped}, at step ${step}`
          assert.deepEqual(describeOutside(), before, when)
          const copies = filesIn(join(top, 'private'))
            .filter(({ stats }) => stats.isFile() && stats.nlink === 1)
            .map(({ path }) => fs.readFileSync(path, 'utf8'))
          assert.ok(!JSON.stringify([result, copies]).includes(mark), when)
          if (isSwapped) continue
          assert.ok(step > 5, when)
          break
        }
    })

  test('without a link, the work is done', async () => {
    layOut()
    assert.match(JSON.stringify(await operations['a command that sends the secret']!()), /inxt_local_0{64}/)
    assert.equal(await operations['import']!(), 'rules: [own.example]\n')
    await operations['an installation that takes files over']!()
    assert.equal(fs.readFileSync(join(dirname(file), 'lists/a.txt'), 'utf8'), 'a.example\n')
    assert.deepEqual([await giveToOwner(state), await giveToOwner(state)], [true, false])
    for (const { path, stats } of filesIn(dirname(file)))
      assert.deepEqual([stats.uid, stats.mode & 0o600], [service, 0o600], path)
    await touchGuarded(file)
    await removeGuarded(file)
    assert.equal(fs.existsSync(file), false)
  })

  test('a link is named, and a named pipe does not block', async () => {
    layOut()
    fs.rmSync(file)
    execFileSync('mkfifo', [file])
    await assert.rejects(readPrevious(file), /resolver.yaml: is not a regular file/)
    await giveToOwner(state)
    swaps['the folder']!()
    await assert.rejects(readPrevious(file), /private\/inxt is a symbolic link/)
  })
})

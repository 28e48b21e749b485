import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import {
  mkdir,
  mkdtempDisposable,
  open as openFile,
  readdir,
  readFile,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { deserialize } from 'node:v8'
import { listFileOf } from '../../../base/io/download-lists.ts'
import { eventually } from '../../../base/io/eventually.ts'
import { silentLog } from '../../../base/io/log.ts'
import { parseName } from '../../../resolver/wire/name.ts'
import { decide } from '../blocked-names.ts'
import { type BlockListOptions, BlockLists, type ListSource } from './block-list-files.ts'
import { CompiledLists } from './compiled-lists.ts'

const filler = Array.from({ length: 10_000 }, (_, i) => `||ads${i}.example^`)
const rarer = [
  '@@||ok.ads1.example^',
  '/^banner\\d/',
  'track*.example',
  '||ads2.example^$badfilter',
  '||gone.example^$dnsrewrite=0.0.0.0',
  '192.0.2.1 nas.lan',
  'not a rule',
]
const text = [...filler, ...rarer].join('\r\n')

async function setUp(t: TestContext) {
  const temporary = await mkdtempDisposable(join(tmpdir(), 'inxt-compiled-'))
  const folder = join(temporary.path, 'lists')
  let compilers = 0
  const count = (): void => void compilers++
  subscribe('child_process', count)
  t.after(() => {
    unsubscribe('child_process', count)
    return temporary.remove()
  })
  return {
    folder,
    source: { kind: 'block', file: join(temporary.path, 'list.txt') } as const,
    compilers: () => compilers,
    compiledFiles: async () =>
      (await readdir(folder)).filter(name => name.endsWith('.compiled')).map(name => join(folder, name)),
    open: (sources: readonly ListSource[], options: Partial<BlockListOptions> = {}) =>
      BlockLists.open(sources, { folder, log: silentLog, onChange() {}, ...options }),
  }
}

function decisionIn(lists: BlockLists, source: ListSource, name: string) {
  return decide({ own: [], lists: [lists.get(source).rules] }, parseName(name))
}

async function assertInForce(lists: BlockLists, source: ListSource): Promise<void> {
  const names = ['a.ads0', 'ads9999', 'ok.ads1', 'banner1', 'tracker', 'gone', 'ads2', 'ads10000']
  const decisions = names.map(name => decisionIn(lists, source, `${name}.example`))
  assert.deepEqual(await Promise.all(decisions.map(one => one && lists.lineOf(one.source, one.line))), [
    filler[0],
    filler[9999],
    ...rarer.slice(0, 3),
    rarer[4],
    undefined,
    undefined,
  ])
  assert.deepEqual([...lists.get(source).rules.hosts.get(parseName('nas.lan'))![0]!], [192, 0, 2, 1])
  assert.partialDeepStrictEqual(lists.files()[0], {
    names: 10_006,
    ignored: 1,
    firstIgnored: { line: 10_007 },
  })
}

test('a large list is compiled once, and again only if it or its compiled file has changed', async t => {
  const { source, open, compilers, compiledFiles } = await setUp(t)
  const start = async (): Promise<number> => {
    using lists = await open([source])
    await assertInForce(lists, source)
    return compilers()
  }
  await writeFile(source.file, text)
  assert.deepEqual([await start(), await start()], [1, 1])
  const [file] = await compiledFiles()
  const good = await readFile(file!)
  await writeFile(file!, good.subarray(0, -2))
  assert.equal(await start(), 2)
  await writeFile(file!, good.with(-1, good.at(-1)! ^ 1))
  assert.equal(await start(), 3)
  await writeFile(source.file, Buffer.from(`\ufeff${text}`, 'utf16le'))
  assert.deepEqual([await start(), await start()], [4, 4])
  {
    using lists = await open([source], { disabled: [source.file] })
    assert.equal(decisionIn(lists, source, 'ads0.example'), undefined)
    assert.deepEqual(await compiledFiles(), [file])
  }
  using _ = await open([])
  assert.deepEqual(await compiledFiles(), [])
})

test('a compiled file has the key and layout of release 0.11.0, so that an upgrade compiles nothing', async t => {
  const { source, folder, compiledFiles } = await setUp(t)
  await writeFile(source.file, text)
  using lists = new CompiledLists(folder, silentLog)
  await lists.load({ id: 'list', path: source.file, version: '1', kind: 'block', isDownloaded: false })
  const bytes = await readFile((await compiledFiles())[0]!)
  const { key, ...rest } = deserialize(bytes.subarray(8))
  assert.equal(key, '2 0.11.0 block false 1')
  assert.deepEqual(Object.keys(rest), ['counts', 'rules', 'firstLines', 'table', 'startCount'])
})

test('an outdated compiled file is not read beyond its key', async t => {
  const { source, open, compiledFiles } = await setUp(t)
  await writeFile(source.file, text)
  ;(await open([source]))[Symbol.dispose]()
  await writeFile(source.file, `${text}\n# edited`)
  await using file = await openFile((await compiledFiles())[0]!)
  const { size } = await file.stat()
  const read = t.mock.method(Object.getPrototypeOf(file) as { read(...args: unknown[]): unknown }, 'read')
  using lists = await open([source])
  await assertInForce(lists, source)
  assert.equal(read.mock.calls.filter(call => call.arguments[2] === size).length, 1)
})

test('a list is in force although nothing can be written', async t => {
  const { source, folder, open } = await setUp(t)
  await writeFile(source.file, text)
  await writeFile(folder, 'a file in place of the folder')
  using lists = await open([source, { kind: 'block', file: 'http://127.0.0.1:9/new' }])
  await assertInForce(lists, source)
  assert.equal(lists.files()[1]!.isPending, true)
  assert.match(lists.files()[1]!.problem!, /cannot be written/)
})

test('a download whose compiler is killed does not prevent the start, and is tried at its next check', async t => {
  const { folder, open } = await setUp(t)
  await using server = createServer((_, response) => response.end(text)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const file = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  await mkdir(folder)
  await writeFile(listFileOf(file, folder), text)
  await utimes(listFileOf(file, folder), 1000, 1000)
  const killFirst = (message: unknown): void => {
    const child = (message as { process: ChildProcess }).process
    child.once('spawn', () => child.kill('SIGKILL'))
    queueMicrotask(() => unsubscribe('child_process', killFirst))
  }
  subscribe('child_process', killFirst)
  using lists = await open([{ kind: 'block', file }])
  assert.match(lists.files()[0]!.problem!, /cannot be compiled/)
  await eventually('the list is in force', () => lists.files()[0]!.names > 0)
  assert.equal(lists.files()[0]!.problem, undefined)
})

test('an update is compiled once, and a refused or unchanged one costs the next start nothing', async t => {
  const { open, compilers } = await setUp(t)
  let body = text
  await using server = createServer((_, response) => response.end(body)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const source = {
    kind: 'block',
    file: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
  } as const
  {
    using lists = await open([source])
    const update = async () => [(await lists.update(source.file))[0]!.result, compilers()]
    assert.equal(lists.files()[0]!.isPending, true)
    assert.deepEqual(await update(), ['updated', 1])
    assert.deepEqual(await update(), ['unchanged', 1])
    body = `${text}\nnew.example`
    assert.deepEqual(await update(), ['updated', 2])
    body = `${'# maintenance\n'.repeat(10_000)}one.example`
    assert.deepEqual(await update(), ['failed', 3])
    assert.match(lists.files()[0]!.problem!, /only 1 of 10006 rules/)
  }
  using lists = await open([source])
  assert.deepEqual([decisionIn(lists, source, 'new.example')?.isBlocked, compilers()], [true, 3])
})

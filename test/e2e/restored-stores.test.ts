// `inxt edge restore` with stores whose engine the machine lacks.

import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { writeWhole } from '../../base/io/file.ts'
import { backUp } from '../../cli/commands/backups/backup.ts'
import { findMissingEngine } from '../../cli/commands/backups/restored-stores.ts'
import { saveData } from '../../cli/commands/upgrade/saved-data.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import { readOriginal } from '../../services/chain/restore-mark.ts'
import { openSqliteLogs } from '../../services/key-value/io/sqlite-logs.ts'
import { jsonBytes } from '../../services/key-value/store-log.ts'
import { runInxt } from '../harness/launcher.ts'
import { projectRoot, ran } from '../harness/processes.ts'
import { toolsMissing } from '../tools.ts'

/** Makes a data folder whose stores have snapshots of these formats, the newest last. */
async function makeEdge(t: TestContext, stores: Record<string, number[]>) {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-stores #'))
  t.after(() => rm(folder, { recursive: true }))
  const data = join(folder, 'old')
  const config = join(data, 'edge.json')
  const identity = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' })
  await writeWhole(join(data, 'identity.pem'), identity)
  const values = {
    'redis.engine': 'off',
    'edge.address': '127.0.0.9',
    'http.port': 1,
    'chain.addresses': join(data, 'contracts.json'),
  }
  await writeWhole(config, JSON.stringify(values))
  const logs = await openSqliteLogs({ path: join(data, 'stores.sqlite'), bytesMax: 1e7, onBroken() {} })
  for (const [space, formats] of Object.entries(stores)) {
    const snapshots = formats.map(format => jsonBytes({ at: 0, from: 1, format, bytes: 0 }))
    const entries = snapshots.map(bytes => ({ epoch: 0, kind: 'snapshot' as const, bytes }))
    logs.of(space).write(1, entries, true)
    logs
      .of(space)
      .setState({ id: { generation: 1, foundedAt: 0, nonce: 0 }, vote: { epoch: 0 }, isVoter: true })
  }
  await logs.close()
  return { folder, data, config }
}

const settingsWith = (engine: string) =>
  settingsFrom([{ source: 'test', values: { 'redis.engine': engine } }])

test('only the stores that the installed engine cannot load are named', async t => {
  const { data } = await makeEdge(t, { blog: [0, 10], shop: [10, 12], plain: [0] })
  const files = await readdir(data)
  const find = (format: number) => findMissingEngine(data, settingsWith('auto'), async () => format)
  assert.match(
    (await find(0))!,
    /^the key-value store of shop \(and 1 more\) needs Redis.*package redis-tools/,
  )
  assert.match((await find(10))!, /of shop needs Redis with RDB version 12.*newer version/)
  assert.equal(await find(12), undefined)
  assert.deepEqual(await readdir(data), files)
})

test('a machine with Redis gets no warning', { skip: toolsMissing('redis-check-rdb', 'bwrap') }, async t => {
  const { data } = await makeEdge(t, { shop: [10] })
  assert.equal(await findMissingEngine(data, settingsWith('auto')), undefined)
})

test('no engine is started for embedded stores, a damaged file, or a path from the archive', async t => {
  const find = (data: string, engine: string) =>
    findMissingEngine(data, settingsWith(engine), () => assert.fail('an engine was started'))
  const embedded = await makeEdge(t, { plain: [0] })
  assert.equal(await find(embedded.data, 'auto'), undefined)
  await writeFile(join(embedded.data, 'stores.sqlite'), 'damaged')
  assert.equal(await find(embedded.data, 'auto'), undefined)
  const { data } = await makeEdge(t, { shop: [10] })
  assert.equal(await find(data, process.execPath), undefined)
  assert.match((await find(data, join(data, 'redis')))!, /no working engine \(redis\.engine is .*redis\)/)
})

test('every form of the restore warns first, and goes on in a script', async t => {
  const { folder, data, config } = await makeEdge(t, { shop: [10] })
  const archive = join(folder, 'backup.tar.gz')
  await backUp(archive, { data, config, preset: 'internet', set: [], content: true })
  await saveData(data)
  const target = join(folder, 'new')
  for (const args of [
    [archive, '--data', target],
    ['--original-is-gone', '--data', target],
    ['--before-upgrade', '--data', data],
  ]) {
    const { code, stderr } = await runInxt(['edge', 'restore', ...args], { home: folder })
    assert.match(
      stderr,
      /warning: the key-value store of shop needs Valkey or Redis.*redis-tools/,
      args.join(' '),
    )
    assert.equal(code, 0, stderr)
  }
})

test('at a terminal, a declined restore leaves nothing behind', async t => {
  const { folder, data, config } = await makeEdge(t, { shop: [10] })
  await backUp(join(folder, 'backup.tar.gz'), { data, config, preset: 'internet', set: [], content: true })
  const program = join(projectRoot, 'cli', 'inxt.mjs')
  const restore = `'${process.execPath}' '${program}' edge restore backup.tar.gz --data new`
  const line = `echo n | CI= HOME=. script -qec "${restore}" /dev/null`
  const { code, stdout } = await ran('sh', ['-c', line], { cwd: folder })
  assert.match(stdout, /redis-tools.*Continue\?.*Nothing was changed.*Install the engine first/s)
  assert.notEqual(code, 0)
  assert.deepEqual(await readdir(join(folder, 'new')), [])
})

test('a restore replaces its original only with the option, or after a question that names it', async t => {
  const { folder, data, config } = await makeEdge(t, {})
  await backUp(join(folder, 'backup.tar.gz'), { data, config, preset: 'internet', set: [], content: true })
  const restore = `'${process.execPath}' '${join(projectRoot, 'cli', 'inxt.mjs')}' edge restore backup.tar.gz`
  const atTerminal = (answer: string) => `echo ${answer} | script -qec "${restore} --data new" /dev/null`
  const rows: [line: string, printed: RegExp, isTest: boolean][] = [
    [atTerminal('y'), /The server at [\d.]+ does not answer/, false],
    [atTerminal('n'), /this is a test restore/, true],
    [`${restore} --data new`, /this is a test restore/, true],
    [`${restore} --data new --original-is-gone`, /is restored/, false],
  ]
  for (const [line, printed, isTest] of rows) {
    const { stdout } = await ran('sh', ['-c', `rm -rf new; export CI= HOME=.; ${line} 2>&1`], { cwd: folder })
    assert.match(stdout, printed)
    assert.equal((await readOriginal(join(folder, 'new'))) !== undefined, isTest, line)
  }
})

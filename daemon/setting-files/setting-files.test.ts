import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { eventually } from '../../base/io/eventually.ts'
import { writeWhole } from '../../base/io/file.ts'
import { silentLog } from '../../base/io/log.ts'
import { type Settings, settingDefinitions } from '../../config/all-settings.ts'
import { settingsFrom } from '../../config/merge-settings.ts'
import type { SettingDefinition } from '../../config/setting-definition.ts'
import { Problems } from '../../services/health/problems.ts'
import { type FileSetting, fileChecks } from './file-checks.ts'
import { checkFilesOf, SettingFiles } from './setting-files.ts'

const settingsWith = (values: Partial<Settings>): Settings => ({ ...settingsFrom([]), ...values })

async function folderFor(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-setting-files-'))
  t.after(() => rm(folder, { recursive: true }))
  return folder
}

async function open(t: TestContext, values: Partial<Settings>) {
  const stack = new AsyncDisposableStack()
  t.after(() => stack.disposeAsync())
  const files = await SettingFiles.open({ settings: settingsWith(values), log: silentLog, stack })
  const problems = new Problems(silentLog)
  files.reportTo(problems)
  return { files, problems }
}

test('every setting that names a file has a check', () => {
  const namesFile = ([name, definition]: [string, SettingDefinition]): boolean =>
    'expected' in definition &&
    (definition.unit === 'path' ||
      /(File|Files|Folder|Path)$/.test(name) ||
      /\b(path of|a path|files?|folders?)\b/.test(definition.expected))
  const names = Object.entries<SettingDefinition>(settingDefinitions).filter(namesFile)
  assert.deepEqual(Object.keys(fileChecks).sort(), names.map(([name]) => name).sort())
})

test('every check finds a wrong file, names it with its setting, and quotes no secret', async t => {
  const file = join(await folderFor(t), 'wrong')
  await writeFile(file, '{"password": sesame\n')
  const quotesLines = ['clients.map', 'content.denyLists']
  for (const setting of Object.keys(fileChecks) as FileSetting[]) {
    // Any text is a passphrase or a log.
    const path = ['log.file', 'chain.passphraseFile'].includes(setting) ? join(file, 'below') : file
    const [what = ''] = await checkFilesOf(setting, settingsWith({ [setting]: path })).catch(
      ({ message }) => [message],
    )
    assert.ok(what.startsWith(`${setting}: `) && what.includes(path), `${setting}: ${what}`)
    if (!quotesLines.includes(setting)) assert.doesNotMatch(what, /sesame/)
  }
})

test('only a file that the edge needs prevents its start', async t => {
  const folder = await folderFor(t)
  const [missing, empty] = [join(folder, 'missing'), join(folder, 'empty')]
  await writeFile(empty, '')
  await assert.rejects(open(t, { 'redis.serversFile': missing }), {
    message: `redis.serversFile: ${missing}: there is no such file`,
  })
  await assert.rejects(open(t, { 'dns.tlsPort': 853, 'dns.keyFile': missing }), /dns.keyFile/)
  await assert.rejects(
    open(t, { 'redis.serversFile': missing, 'clients.map': missing }),
    /redis.serversFile: .*\nclients.map: /,
  )
  const { problems } = await open(t, {
    'dns.tlsPort': 853,
    'dns.certificateFile': empty,
    'hosting.registryAuth': missing,
    'chain.wallet': missing,
    'chain.passphraseFile': '-',
    'certificates.localFolder': missing,
    'content.denyLists': 'https://lists.example/deny',
  })
  const [{ subjects, isFailing } = {}] = problems.list()
  assert.deepEqual([subjects, isFailing], [['dns.certificateFile', 'hosting.registryAuth'], false])
})

test('a file that goes bad is reported at a reload, until it is corrected', async t => {
  const file = join(await folderFor(t), 'servers.json')
  await writeFile(file, '{}\n')
  const values = { 'redis.serversFile': file }
  const { files, problems } = await open(t, values)
  assert.deepEqual(problems.list(), [])
  await writeFile(file, '{\n"shop"}\n')
  await files.reload(settingsWith(values))
  assert.ok(problems.list()[0]!.what.startsWith(`redis.serversFile: ${file}:2: invalid JSON`))
  await writeWhole(file, '{"shop": "redis://192.0.2.1"}\n')
  await eventually('the problem has ended', () => !problems.has('file'))
})

// Walks all commands: each one reports its errors as JSON, and with the exit code of the error.

import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import type { Command } from 'commander'
import { faultCodes, withoutFillers } from '../base/fault.ts'
import { program } from '../cli/program.ts'
import { exitCodes } from '../cli/report-error.ts'
import { startCommandProcess } from './e2e/command-process.ts'

const folder = mkdtempSync(join(tmpdir(), 'inxt-errors-'))
process.chdir(folder)
Object.assign(process.env, { HOME: folder, XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder })
const commands = startCommandProcess()
after(() => {
  commands.stop()
  rmSync(folder, { recursive: true })
})

function leaves(
  command: Command,
  path: readonly string[] = [],
): { path: readonly string[]; command: Command }[] {
  const below = command.commands.flatMap(one => leaves(one, [...path, one.name()]))
  return command.commands.length === 0 ? [{ path, command }] : below
}

async function errorOf(
  words: readonly string[],
): Promise<{ code: keyof typeof faultCodes; exitCode: number }> {
  const { code: exitCode, stdout, stderr } = await commands.run(words)
  const where = `inxt ${words.join(' ')}\n${stdout}${stderr}`
  assert.match(stdout, /^\{\n {2}"error"/, where)
  const { code, message, meaning, hint } = JSON.parse(stdout).error
  assert.ok(Object.hasOwn(faultCodes, code), where)
  const lines = [`error: ${message}`, withoutFillers(meaning), withoutFillers(hint)].filter(Boolean)
  assert.ok(meaning && hint && stderr.endsWith(`${lines.join('\n')}\n`), where)
  return { code, exitCode: exitCode! }
}

test('every command accepts --json, and reports an error in its command line as JSON', async () => {
  for (const { path, command } of leaves(program)) {
    assert.ok(
      command.options.some(({ long }) => long === '--json'),
      path.join(' '),
    )
    assert.deepEqual(await errorOf([...path, '--json', '--no-such-option']), {
      code: 'input/invalid',
      exitCode: 1,
    })
  }
})

test('every command for a network reports a profile that it cannot read as JSON', async () => {
  writeFileSync('broken.json', '{')
  const forNetworks = leaves(program).filter(({ command }) =>
    command.options.some(({ long }) => long === '--addresses'),
  )
  assert.ok(forNetworks.length > 40, `${forNetworks.length} commands`)
  for (const { path, command } of forNetworks) {
    const values = command.registeredArguments.map(({ argChoices }) => argChoices?.[0] ?? 'mysite')
    const required = command.options.filter(({ mandatory }) => mandatory).flatMap(({ long }) => [long!, '1'])
    const { code, exitCode } = await errorOf([
      ...path,
      '--json',
      '--network',
      'broken.json',
      ...required,
      ...values,
    ])
    assert.equal(exitCode, exitCodes[code] ?? 1, path.join(' '))
  }
})

test('a failure that may pass has the exit code 2', async () => {
  const words = ['resolver', 'status', '--json', '--page', '127.0.0.1:1']
  assert.deepEqual(await errorOf(words), { code: 'net/unreachable', exitCode: 2 })
})

test('--json after -- belongs to another program', async () => {
  const { stdout, code } = await commands.run([
    'app',
    'exec',
    '--network',
    'none',
    'web',
    '--',
    'ls',
    '--json',
  ])
  assert.deepEqual([stdout, code], ['', 1])
})

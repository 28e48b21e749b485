import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Command } from 'commander'
import { program } from './program.ts'
import { groupByCommand, programFor } from './program-for.ts'

/** All commands that run something, with their full names. */
function runnable(
  command: Command,
  path: readonly string[] = [],
): { path: readonly string[]; command: Command }[] {
  const below = command.commands.flatMap(one => runnable(one, [...path, one.name()]))
  return command.commands.length === 0 || command.name() === 'edge' ? [{ path, command }, ...below] : below
}

const commands = runnable(program)

/** The help as it is printed, with the example at its end. */
function helpOf(command: Command): string {
  let text = ''
  command.configureOutput({ writeOut: part => (text += part), getOutHelpWidth: () => 1000 })
  command.outputHelp()
  return text
}

test('an everyday command has the same subcommands and options without the other groups', async () => {
  for (const name of [...groupByCommand.keys(), 'edge']) {
    const helpIn = (root: Command): string[] =>
      runnable(root)
        .filter(({ path }) => path[0] === name)
        .map(({ command }) => helpOf(command))
    const partial = await programFor(name)
    assert.ok(partial.commands.length < program.commands.length / 2, name)
    assert.notDeepEqual(helpIn(partial), [], name)
    assert.deepEqual(helpIn(partial), helpIn(program), name)
  }
})

test('the help of every command has a description, one example, and defaults', () => {
  assert.ok(commands.length >= 25, `${commands.length} commands`)
  for (const { path, command } of commands) {
    const name = path.join(' ')
    const text = helpOf(command)
    assert.match(command.description(), /^[a-z]/, name)
    assert.match(text, new RegExp(`\\nExample:\\n  (sudo )?inxt ${name}( .*)?\\n$`), name)
  }
  assert.match(
    helpOf(commands.find(({ path }) => path[0] === 'devnet')!.command),
    /number of edges \(default: 5\)/,
  )
})

test('a mistyped publication gets a usage hint', async () => {
  const rows: [words: string, expected: object][] = [
    ['mysite.eth', { message: /is an ENS name/, hint: /content hash.*inxt follow NAME mysite\.eth/ }],
    ['./site mysite.eth', { message: /is an ENS name/ }],
    ['ipfs://bafkqaaa a --gateway gateway.example', { message: /--gateway.*begins with https:\/\// }],
    ['ipfs://bafkqaaa a --router router.example', { message: /--router.*begins with https:\/\// }],
  ]
  for (const [words, expected] of rows)
    await assert.rejects(program.parseAsync(['publish', ...words.split(' ')], { from: 'user' }), expected)
})

test('`inxt --help` fits on a screen, and names only commands that exist', () => {
  const lines = helpOf(program).trimEnd().split('\n')
  assert.ok(lines.length <= 40 && lines.every(line => line.length <= 80))
  const named = lines.flatMap(line => /^ {2}(?!help)([a-z].*?) {2}/.exec(line)?.[1]?.split(', ') ?? [])
  assert.match(lines[0]!, /decentralised DNS and CDN/)
  assert.deepEqual(named.slice(0, 3), ['domain add', 'resolver', 'publish'])
  assert.ok(named.length > 20)
  for (const name of named)
    assert.ok(
      commands.some(({ path }) => `${path.join(' ')} `.startsWith(`${name} `)),
      name,
    )
})

test('`inxt help` lists all commands, or describes one', () => {
  const help = (...words: string[]) =>
    spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), 'help', ...words], {
      encoding: 'utf8',
    })
  const all = help('all').stdout
  const unlisted = commands.map(({ path }) => path.join(' ')).filter(name => !all.includes(`\n  ${name}  `))
  assert.deepEqual(unlisted, ['edge runtime'])
  assert.match(help('edge', 'runtime').stdout, /^Usage: inxt edge runtime /)
  const sectionOf = (name: string) => all.split('\n\n').find(section => section.includes(`\n  ${name}  `))!
  assert.match(sectionOf('edge restore'), /^Backups:/)
  assert.match(sectionOf('edge register'), /^Open networks:/)
  assert.match(sectionOf('domain zone sign'), /^Advanced/)
  assert.match(help('domain', 'dns', 'add').stdout, /^Usage: inxt domain dns add /)
  const { status, stdout, stderr } = help('nothing')
  assert.deepEqual([status, stdout, stderr], [1, '', program.helpInformation()])
})

test('`inxt deploy` is unknown, and points to `inxt publish`', async () => {
  const parse = (line: string) => program.parseAsync(line.split(' '), { from: 'user' })
  for (const line of ['deploy', 'deploy ./folder', 'deploy --prod'])
    await assert.rejects(parse(line), { message: "unknown command 'deploy'", hint: /inxt publish/ })
  await assert.rejects(parse('network deploy'), { message: /--rpc/ })
})

test('`inxt proxy` refuses the options of its other form', async () => {
  const rows: [words: string, message: RegExp][] = [
    ['mysite --shield', /--shield needs the address/],
    ['mysite --concurrency 4 --shield', /--shield needs the address/],
    ['mysite https://a.example --concurrency automatic --rules a', /--rules does not take an address/],
    ['mysite https://a.example --url https://b.example', /--url does not take an address/],
  ]
  for (const [words, message] of rows)
    await assert.rejects(program.parseAsync(['proxy', ...words.split(' ')], { from: 'user' }), { message })
})

test('`inxt resolver` names its commands for an unknown one', async () => {
  const rows: [words: string, expected: object][] = [
    ['allow shop.example', { message: /has no command "allow"/, hint: /inxt resolver unblock NAME/ }],
    ['stats', { message: /has no command "stats"/, hint: /status, flush, .*import/ }],
    ['block a.example b.example', { message: /too many arguments for 'block'/ }],
  ]
  for (const [words, expected] of rows)
    await assert.rejects(program.parseAsync(['resolver', ...words.split(' ')], { from: 'user' }), expected)
})

test('an unknown command gets a guess if it looks like a typo', async () => {
  const messageFor = (words: string) =>
    program.parseAsync(words.split(' '), { from: 'user' }).catch(({ message }) => message)
  const typos = 'pubish:publish histroy:history lgos:logs docter:doctor dashbaod:dashboard Rule:rule'
  for (const [word, name] of typos.split(' ').map(pair => pair.split(':')))
    assert.equal(await messageFor(word!), `unknown command '${word}' (Did you mean ${name}?)`)
  assert.equal(await messageFor('secret improt'), "unknown command 'improt' (Did you mean import?)")
})

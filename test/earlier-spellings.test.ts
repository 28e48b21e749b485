import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import type { Command } from 'commander'
import { earlierSpellings } from '../cli/earlier-releases/spellings.ts'
import { program } from '../cli/program.ts'
import { signatureOf } from './record-commands.ts'

class Reached {
  readonly command: Command
  constructor(command: Command) {
    this.command = command
  }
}

program.hook('preAction', (_, command) => {
  throw new Reached(command)
})

/** Parses a command line, and stops before the command runs. */
async function commandFor(words: readonly string[]): Promise<Command> {
  const ending = await program.parseAsync(words, { from: 'user' }).catch(error => error)
  assert.ok(ending instanceof Reached, `inxt ${words.join(' ')}: ${ending}`)
  return ending.command
}

/** The arguments of commands that accept only certain words. */
const choices: Readonly<Record<string, readonly string[]>> = {
  completion: ['bash'],
  'network invite': ['edge'],
  'network role': ['ada', 'viewer'],
}

test('every command of release 0.3.0 has its arguments, options and defaults', async () => {
  const text = readFileSync(new URL('./released-commands.txt', import.meta.url), 'utf8')
  const rows = text.trim().split('\n').slice(1)
  assert.ok(rows.length > 90, `${rows.length} commands`)
  const lost: string[] = []
  for (const row of rows) {
    const [, name, signature] = /^(.*?): (.*)$/.exec(row)!
    const terms = signature!.split(' ')
    const required = terms.filter(term => term.endsWith('!'))
    const values = required.flatMap(term => (term.startsWith('-') ? [term.replace('<>!', ''), '1'] : ['1']))
    const command = await commandFor([...name!.split(' '), ...(choices[name!] ?? values)])
    // What was required may have become optional.
    const present = signatureOf(command).flatMap(term => [term, `${term}!`])
    lost.push(...terms.filter(term => !present.includes(term)).map(term => `${name} ${term}`))
  }
  // The option remains, and the command chooses its default (client/team/usual-invitation.ts).
  assert.deepEqual(lost, ['network invite --uses<>=20'])
})

test('an earlier spelling reaches the same command with the same words', async () => {
  const rows = [
    ['dns key list example.com', 'key dns list example.com'],
    ['dns add example.com key TXT dns', 'domain dns add example.com key TXT dns'],
    ['zone check zone --zone dns', 'domain zone check zone --zone dns'],
    ['origin deploy --rules -', 'proxy deploy --rules -'],
    ['deploy-key new --eth 1 -- origin', 'key deploy new --eth 1 -- origin'],
    ['purge-key mysite --days 7', 'key purge mysite --days 7'],
    ['pin-key mysite', 'key pin mysite'],
    ['deploy --rpc http://127.0.0.1:1', 'network deploy --rpc http://127.0.0.1:1'],
  ]
  assert.equal(rows.length, earlierSpellings.length)
  const parsed = async (line: string): Promise<unknown[]> => {
    const command = await commandFor(line.split(' '))
    return [command.name(), command.description(), [...command.args], { ...command.opts() }]
  }
  for (const [earlier, present] of rows) assert.deepEqual(await parsed(earlier!), await parsed(present!))
})

test('no earlier spelling hides a command', () => {
  const names = program.commands.map(one => one.name())
  for (const [earlier] of earlierSpellings) assert.ok(!names.includes(earlier.split(' ')[0]!), earlier)
})

test('`inxt deploy` with a folder points to `inxt publish`', async () => {
  for (const line of ['deploy', 'deploy ./folder', 'deploy --prod'])
    await assert.rejects(program.parseAsync(line.split(' '), { from: 'user' }), { hint: /inxt publish/ })
  await assert.rejects(program.parseAsync(['network', 'deploy'], { from: 'user' }), { message: /--rpc/ })
})

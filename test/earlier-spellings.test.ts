import assert from 'node:assert/strict'
import { test } from 'node:test'
import { earlierSpellings } from '../cli/earlier-releases/spellings.ts'
import { program } from '../cli/program.ts'
import { commandFor } from './releases/parse-command.ts'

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

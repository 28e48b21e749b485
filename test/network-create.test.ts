import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type CreateOptions, initialChanges } from '../cli/commands/network/create.ts'
import { Team } from '../registry-contract/names/team.ts'
import { commandFor } from './releases/parse-command.ts'

const founder = `0x${'1'.repeat(40)}`
const invitation = `0x${'2'.repeat(40)}`

async function requiresKeys(...flags: string[]): Promise<boolean> {
  const command = await commandFor(['network', 'create', '--domain', 'cdn.test', ...flags])
  const team = new Team()
  team.apply({ kind: 'joined', account: founder, block: 0 })
  for (const change of initialChanges(command.opts<CreateOptions>(), invitation))
    team.apply({ kind: 'changed', change, by: founder, block: 0 })
  return team.rosterOf()!.requiresKeys
}

test('a new network is a team that requires keys, unless --no-require-keys is given', async () => {
  assert.equal(await requiresKeys(), true)
  assert.equal(await requiresKeys('--no-require-keys'), false)
})

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ActionContext } from '../action-context.ts'
import { requireOperation } from '../run-operation.ts'
import { type CommandCall, serverCommands, siteCommands } from './command-table.ts'
import { runCommand } from './run-command.ts'

test('a command can name no file, wallet or endpoint of the machine', async () => {
  const refused = [
    { command: 'publish', arguments: ['folder', 'shop'] },
    { command: 'constructor' },
    { command: 'deny list' },
    { command: 'doctor' },
    { command: 'doctor', arguments: ['shop'], server: '127.0.0.2' },
    { command: 'diff', arguments: ['.', '..'] },
    { command: 'logs', arguments: ['shop'], options: { wallet: 'other.json' } },
    { command: 'origin', arguments: ['shop'], options: { rules: 'rules.json' } },
    { command: 'origin', arguments: ['shop'], options: { 'rules=-': true } },
    { command: 'stats', arguments: ['shop'], options: { days: 'many' } },
  ]
  for (const request of refused)
    await assert.rejects(
      runCommand({} as ActionContext, request),
      { code: 'input/invalid' },
      JSON.stringify(request),
    )
})

test('every command passes valid input to its operation', async () => {
  const cid = `b${'a'.repeat(58)}`
  const special: Record<string, string> = {
    'app scale': '2',
    'network invite': 'edge',
    'network revoke': '0123abcd',
  }
  const switches = /^(details|follow|requests|yes|drop-mx|backup|dry-run|replace|all|revoke|preview|tls)$/
  const reached = new Error('the input is valid')
  for (const table of [siteCommands, serverCommands])
    for (const [command, [count, allowed, adapt]] of Object.entries(table))
      for (const names of [allowed, allowed.filter(name => name === 'under')]) {
        const call = {
          options: Object.fromEntries(names.map(name => [name, switches.test(name) || '1'])),
          input: '',
          async confirm() {},
          async run(name: string, input: object) {
            requireOperation({
              name,
              input: { ...input, ...(table === serverCommands && { server: '::1' }) },
            })
            throw reached
          },
        } as unknown as CommandCall
        const word = special[command] ?? (command.startsWith('dns') ? 'a' : cid)
        await assert.rejects(adapt(call, ...Array([count].flat()[0]).fill(word)), reached, command)
      }
})

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Command } from 'commander'
import { isFault } from '../../base/fault.ts'
import { type CommandRequest, commandWords } from '../../client/dashboard/action-events.ts'
import { respelled } from '../program/earlier-spellings.ts'
import { program } from '../program.ts'
import { pageCommands, requireAllowed, serverCommands } from './page-commands.ts'

test('the program has every command and option that the page may use', () => {
  for (const [path, { options = [], writes = 'json' }] of [pageCommands, serverCommands].flatMap(
    Object.entries,
  )) {
    let command: Command = program
    for (const name of respelled(path.split(' ')))
      command = command.commands.find(one => one.name() === name)!
    assert.ok(command, path)
    assert.deepEqual(command.commands, [], `an argument of ${path} could name a further command`)
    for (const option of [...options, writes])
      assert.ok(
        command.options.some(({ long }) => long === `--${option.replace(/=.*/, '')}`),
        `${path} --${option}`,
      )
  }
})

test('the page can name no file, wallet or endpoint of the machine', () => {
  const refused: CommandRequest[] = [
    { command: 'publish', arguments: ['/etc', 'mysite'] },
    { command: 'constructor' },
    { command: 'deny list' },
    { command: 'doctor' },
    { command: 'doctor', arguments: ['mysite'], server: '127.0.0.2' },
    { command: 'diff', arguments: ['.', '..'] },
    { command: 'diff', arguments: ['b'.repeat(59), 'b'.repeat(59)] },
    { command: 'network revoke', arguments: ['/etc/hosts'], server: '127.0.0.2' },
    { command: 'network revoke', arguments: ['/etc/hosts'] },
    { command: 'network invite', arguments: ['edge'], options: { data: '/var/lib/inxt' } },
    { command: 'logs', arguments: ['mysite', 'more'] },
    { command: 'logs', arguments: ['mysite'], options: { wallet: 'other.json' } },
    { command: 'logs', arguments: ['mysite'], options: { help: true } },
    { command: 'origin', arguments: ['mysite'], options: { rules: '/etc/hosts' } },
    { command: 'origin', arguments: ['mysite'], options: { rules: ['-'] } },
    { command: 'origin', arguments: ['mysite'], options: { 'rules=-': '/etc/hosts' } },
    { command: 'deploy-key new', arguments: ['mysite'], options: { out: 'key.json' } },
    { command: 'dns list', arguments: ['example.com'], options: { key: 'acme.key' } },
  ]
  for (const request of refused)
    assert.throws(
      () => requireAllowed(request),
      error => isFault(error, 'input/invalid'),
      JSON.stringify(request),
    )
  requireAllowed({ command: 'origin', arguments: ['mysite'], options: { rules: '-' } })
})

test('no argument becomes an option', () => {
  const request = {
    command: 'kv get',
    arguments: ['--wallet=x', 'mysite'],
    options: { json: true, tls: false },
  }
  assert.deepEqual(commandWords(request), ['kv', 'get', '--json', '--', '--wallet=x', 'mysite'])
})

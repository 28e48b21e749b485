// `npm run test:long -- operating-guides-upgrade`: compares the worked examples of docs/upgrade.md with the real
// output. A server with systemd is upgraded from the previous release, and goes back.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { cp } from 'node:fs/promises'
import { join } from 'node:path'
import { temporaryFolder } from '../harness/place.ts'
import { earlier, earlierFolder, next, releasesFolder } from '../installation/releases.ts'
import { commandsIn } from '../manual/commands-in.ts'
import { stepsIn } from '../manual/examples.ts'
import { bootMachine } from '../platforms/container.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { follow } from './follow.ts'

assert.ok(enterPrivateNetwork(), 'The suite needs root, for a network namespace.')
await using stack = new AsyncDisposableStack()
const address = '203.0.113.1'
execFileSync('ip', ['address', 'add', `${address}/32`, 'dev', 'lo'])
const folder = await temporaryFolder('guides', stack)
const shared = join(folder, 'shared')
const installed = `inxt-${earlier.version}-linux-x64`
const archive = `inxt-${next}-linux-x64.tar.gz`
await cp(earlierFolder, shared, { recursive: true })
await cp(join(releasesFolder, archive), join(shared, archive))

const machine = stack.use(await bootMachine(join(folder, 'server'), shared, { hasContainers: true }))
await machine.run(`mkdir /opt/inxt; tar -xzf ${installed}.tar.gz -C /opt/inxt
  ln -s /opt/inxt/${installed} /opt/inxt/current; ln -s /opt/inxt/current/bin/inxt /usr/local/bin/inxt`)
await machine.run(
  `inxt network create --domain cdn.example.org --address ${address} --authority local --set domains.roots=${address}`,
)
await machine.run('mkdir mysite; echo Hello >mysite/index.html; inxt publish ./mysite mysite')

const server = { address, run: (line: string) => machine.attempt(line, { timeoutMs: 900_000 }) }
const visit = `curl -sk --connect-to ::${address}: https://mysite.cdn.example.org/`
for (const step of await stepsIn('upgrade.md', 'Upgrade a server'))
  await follow(server, step, { before: 'sudo() { "$@"; };', replaced: { '0.11.0': next } })
assert.equal(await machine.run(visit), 'Hello\n')
for (const line of await commandsIn('installation.md', 'Go back'))
  if (!line.includes('runtime')) await machine.run(line.replace(/^sudo /, ''))
assert.match(await machine.run('inxt --version'), new RegExp(`^${earlier.version}`))
assert.equal(await machine.run(`${visit} --retry 30 --retry-all-errors --retry-delay 1`), 'Hello\n')

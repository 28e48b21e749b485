// `npm run test:long -- operating-guides`: compares the worked examples of the guides to a private network with the
// real output. A team works with three servers, loses one after another, and restores the last one from a backup.

import assert from 'node:assert/strict'
import { chmod, copyFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { openOutsideWorld } from './bed/outside-world.ts'
import { bootServer, installPackage, type Server } from './bed/servers.ts'
import { openTestbed } from './bed/testbed.ts'
import { temporaryFolder } from './harness/place.ts'
import { outputOf, until } from './harness/processes.ts'
import { filesIn, writeFiles } from './manual/devnet-example.ts'
import { assertOutput, type Step, stepsIn } from './manual/examples.ts'
import { enterPrivateNetwork } from './private-network.ts'

enterPrivateNetwork()
await using stack = new AsyncDisposableStack()
const folder = await temporaryFolder('guides', stack)
const bed = await openTestbed([0, 1, 2, 3].map((i, _, all) => all.map(k => (i === k ? 0 : 2))))
stack.defer(() => bed.close())
const [prefix, world] = await Promise.all([installPackage(folder), openOutsideWorld(bed, 4, folder)])
await copyFile(world.authorityFile, join(prefix, 'pebble.crt'))
await chmod(join(prefix, 'pebble.crt'), 0o644)
await writeFile(join(prefix, 'issuer.pem'), world.issuer)
const variables = ['CURL_CA_BUNDLE=/usr/local/issuer.pem', 'NODE_EXTRA_CA_CERTS=/usr/local/issuer.pem']
const boot = (machine: number) => bootServer(bed, machine, prefix, world.resolver, { variables })
const [first, second, third, laptop] = await Promise.all([boot(1), boot(2), boot(3), boot(4)])

const bedOptions = `--set domains.roots=${world.root} --set certificates.trustFile=/usr/local/pebble.crt`
const originOption = `--set origin.privateNetworks=${laptop.address}/32`
const createOptions = `${bedOptions} --authority ${world.directoryUrl} ${originOption}`
const records = new Set([`origin 1 A ${laptop.address}`])

interface Adaptation {
  /** Shell text before and after the command. */
  readonly before?: string
  readonly after?: string
  /** Texts of the guide, and what stands for them here. */
  readonly replaced?: Readonly<Record<string, string>>
  readonly code?: number
}

/** Returns the output. A difference fails the suite only at its end, so that one run lists all outdated examples. */
async function follow(server: Server, step: Step | undefined, adaptation: Adaptation = {}): Promise<string> {
  assert.ok(step?.output !== undefined, `the guide shows no output for ${step?.command}`)
  const { before = '', after = '', replaced, code = 0 } = adaptation
  const pairs = Object.entries({ ...replaced, '203.0.113.': first.address.replace(/\d+$/, '') })
  const adapt = (text: string): string => pairs.reduce((all, [from, to]) => all.replaceAll(from, to), text)
  const command = adapt(step.command)
  const result = await server.run(`${before} ${command} ${after} 2>&1`)
  console.log(`${Math.round(performance.now() / 1000)} s: ${step.command}\n${result.stdout}`)
  try {
    assert.equal(result.code, code)
    assertOutput({ command, output: adapt(step.output) }, result.stdout)
  } catch {
    console.log(`DIFFERENT: the exit code is ${result.code}. Expected ${code}, and:\n${step.output}`)
    process.exitCode = 1
  }
  return result.stdout
}

const run = async (server: Server, line: string): Promise<string> => outputOf(await server.run(line), line)

function prints(server: Server, line: string, expected: RegExp): Promise<boolean> {
  return until(line, 180_000, async () => {
    assert.match((await server.run(line)).stdout, expected)
    return true
  })
}

async function destroy(server: Server): Promise<void> {
  await run(server, 'kill -9 $(cat /run/edge.pid)')
  await prints(server, 'ss -Hltn', /^$/)
  await run(server, 'rm -rf /run/edge.pid /var/lib/inxt /etc/inxt /etc/systemd/system/inxt* .config')
}

async function meetWebServer(): Promise<void> {
  const [create] = await stepsIn('operating/web-servers.md', 'Beside nginx or Caddy')
  await run(first, `echo 'events {} http { server { listen 80; } }' >/etc/nginx/nginx.conf`)
  await run(first, 'mkdir /var/lib/nginx /var/log/nginx && nginx >/dev/null 2>&1')
  await follow(first, create, { after: createOptions, code: 1 })
  await run(first, 'nginx -s stop')
  await prints(first, 'ss -Hltn', /^$/)
}

async function createNetwork(): Promise<void> {
  async function setUp(server: Server, line: string): Promise<string> {
    const output = await run(server, line)
    for (const record of output.match(/\S+ 86400 IN .*/g)!) records.add(record)
    await world.setRecords(records)
    return output
  }
  const created = await setUp(first, `inxt network create --domain cdn.example.org ${createOptions}`)
  const [forEdges, , forAdministrator] = created.match(/inxt1_\S+/g)!
  for (const server of [second, third]) await setUp(server, `inxt edge join ${forEdges} ${bedOptions}`)
  await run(laptop, `inxt network join ${forAdministrator} --as ada`)
}

async function moveProject(): Promise<void> {
  const page = 'publishing/projects.md'
  const files = { ...(await filesIn(page)), 'public/index.html': '<title>Home</title>' }
  await writeFiles(join(laptop.root, (await run(laptop, 'pwd')).trim(), 'project'), files)
  const before = 'cd project;'
  const [init, publish, visit] = await stepsIn(page, 'Move a project')
  for (const step of [init, publish]) await follow(laptop, step, { before })
  for (const { address } of [first, second, third])
    for (const host of ['mysite.cdn.example.org', 'cdn.example.org'])
      await prints(laptop, `curl -sI -m 20 --connect-to ::${address}: https://${host}/`, /^HTTP/)
  await follow(laptop, visit)
  await run(laptop, `${before} mkdir -p netlify/edge-functions; touch netlify/edge-functions/hello.js`)
  await follow(laptop, (await stepsIn(page, 'Supported configuration'))[0], { before, code: 1 })
}

async function manageTeam(): Promise<void> {
  const guide = (section: string): Promise<Step[]> => stepsIn('operating/private-network.md', section)
  const [invite, enter, members, demote] = await guide('Roles')
  const [invitation] = (await follow(laptop, invite)).split('\n')
  await follow(laptop, enter, { before: 'XDG_CONFIG_HOME=ben', replaced: { INVITATION: invitation! } })
  for (const step of [members, demote]) await follow(laptop, step)
  const [createLink, signIn, ...remaining] = await guide('Devices')
  const [link] = (await follow(laptop, createLink)).split('\n')
  await follow(laptop, signIn, { before: 'XDG_CONFIG_HOME=desktop', replaced: { LINK: `'${link}'` } })
  for (const step of [...remaining, ...(await guide('Remove')), ...(await guide('History'))])
    await follow(laptop, step)
}

async function loseOrigin(): Promise<void> {
  const origin = 'http.createServer((_, response) => response.end("shop")).listen(80)'
  const pid = await run(laptop, `node -e '${origin}' >/dev/null 2>&1 & echo $!`)
  await prints(laptop, 'curl -s http://origin.example.org/', /shop/)
  await run(laptop, 'inxt proxy shop http://origin.example.org --yes')
  await run(laptop, `kill ${pid}`)
  await prints(laptop, 'inxt sites', /shop +failing/)
  const [sites, doctor] = await stepsIn('operating/monitoring.md', 'Find out why a site fails')
  await follow(laptop, sites)
  await follow(laptop, doctor, { after: `--roots ${world.root}`, code: 1 })
  await run(laptop, 'inxt unpublish shop --yes')
}

async function loseStolenServer(): Promise<void> {
  const page = 'operating/stolen-server.md'
  await destroy(first)
  for (const step of await stepsIn(page, '1. Remove it')) await follow(second, step)
  const nameServer = [...records].find(record => record.endsWith(` ${first.address}`))!.split(' ')[0]!
  await world.setRecords([...records].filter(record => !record.includes(nameServer)))
  await until('the resolver of the authority has forgotten the server', 180_000, async () => {
    const addresses = await run(laptop, 'dig +short cdn.example.org')
    return (addresses !== '' && !addresses.includes(first.address)) || undefined
  })
  await follow(laptop, (await stepsIn(page, '3. Replace the keys'))[0], { after: '--yes' })
}

/** Two servers are left, so the failover is not automatic. */
async function loseSequencer(): Promise<void> {
  await destroy(second)
  for (const step of await stepsIn('operating/running-it.md', 'Sequencer failover'))
    await follow(third, step, { replaced: { '203.0.113.1': second.address, host1: 'host2' } })
}

/** The backup and the records are from the time when the network had three servers. */
async function recoverFromDisaster(): Promise<void> {
  const page = 'operating/running-it.md'
  await destroy(third)
  await world.setRecords(records)
  await follow(third, (await stepsIn(page, 'Restore'))[0])
  await prints(third, `curl -sf http://${third.address}/inxt/status`, /chain/)
  const [takeOver, removeFirst, removeLast, doctor] = await stepsIn(page, 'Disaster recovery')
  await follow(third, takeOver)
  await follow(third, removeFirst, { code: 2 })
  for (const step of [removeLast, doctor]) await follow(third, step)
}

await meetWebServer()
await createNetwork()
await moveProject()
await manageTeam()
await run(laptop, 'echo example | inxt secret set STRIPE_KEY mysite --yes')
await run(third, 'inxt edge backup inxt-backup.tar.gz')
await loseOrigin()
await loseStolenServer()
await loseSequencer()
await recoverFromDisaster()

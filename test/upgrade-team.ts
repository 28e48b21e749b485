// `npm run test:long -- upgrade-team`: a private network of release 0.3.0 becomes a team, and readers notice nothing.
//
// The release founds three edges. A member publishes functions with a secret and a store, and connects a signed domain.
// The edges are then upgraded one by one, the network converts, the member is removed, and a colleague publishes. The
// exit code is 1 if a reader gets another answer at any time. It needs root, for a network namespace.

import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { delay } from '../base/io/clock.ts'
import type { DnsKey } from '../client/domains/domain-keys.ts'
import type { ListedMember } from '../client/team/members.ts'
import { parseInvitation } from '../registry-contract/built-in/invitation.ts'
import { writeStorage } from './e2e/container-image.ts'
import { checkOutEarlier } from './earlier-checkout.ts'
import { startInxt, startPrivateEdge } from './harness/launcher.ts'
import { outputOf, projectRoot, type Ran, ran, type Started, until } from './harness/processes.ts'
import { fetchSite } from './harness/reader.ts'
import { enterPrivateNetwork, isNetworkPrivate } from './private-network.ts'
import { removeFolder } from './remove-folder.ts'
import { Publisher } from './upgrade-work.ts'

enterPrivateNetwork()
assert.ok(isNetworkPrivate(), 'this test needs root, for a network namespace')

const release = '49330af7'
const [suffix, domain] = ['cdn.example.org', 'corp.test']
const edges = ['203.0.113.1', '203.0.113.2', '203.0.113.3'] as const
const [lateEdge, root] = ['203.0.113.4', '203.0.113.9']
const ttlS = 5
const worker = `export default {
  fetch: async (_, env) => new Response(\`\${env.PASSWORD} \${await env.KV.get('greeting')}\`),
}
`

await using stack = new AsyncDisposableStack()
const folder = mkdtempSync(join(tmpdir(), 'inxt-upgrade-'))
stack.defer(() => removeFolder(folder))
const [earlier, present] = [join(folder, 'earlier'), projectRoot]
checkOutEarlier(release, earlier)
for (const address of [...edges, lateEdge, root])
  execFileSync('ip', ['addr', 'add', `${address}/32`, 'dev', 'lo'])
const servers = new Map<string, Started>()
stack.defer(async () => void (await Promise.all([...servers.keys()].map(address => stop(address)))))

let phase = ''
begin(`release ${release} founds the network`)
await startEdge(earlier, edges[0], `network create --domain ${suffix} --authority none`)
const invite = async (program: string, who: string, role: string): Promise<string> =>
  (await inxt(program, who, `network invite ${role}`)).invitation
const edgeInvitation = await invite(earlier, edges[0], 'edge')
await Promise.all(edges.slice(1).map(edge => startEdge(earlier, edge, `edge join ${edgeInvitation}`)))
const invitation = await invite(earlier, edges[0], 'publisher')
for (const who of ['ada', 'ben', 'cleo', 'dora'])
  await inxt(earlier, who, `network join ${invitation} --as ${who}`)

begin('ada publishes functions, and connects a signed domain')
mkdirSync(join(folder, 'site', 'functions'), { recursive: true })
const files = { 'index.html': 'the shop', '_functions.json': '{}', 'functions/state.js': worker }
for (const [path, content] of Object.entries(files)) writeFileSync(join(folder, 'site', path), content)
await inxt(earlier, 'ada', 'publish site shop')
await inxt(earlier, 'ada', 'secret set PASSWORD shop --yes', 'sesame')
await inxt(earlier, 'ada', 'kv put greeting shop', 'hello')
delegate((await inxt(earlier, 'ada', `domain claim ${domain} shop --yes`)).servers)
await inxt(earlier, 'ada', `dns add ${domain} @ MX 10 mail.example.net`)
await inxt(earlier, 'ada', `dns sign ${domain}`)
await inxt(earlier, 'ada', `dns key add ${domain} acme`)
const anchor = join(folder, 'anchor')
const expected = await until('all edges serve the domain alike', 180_000, async () => {
  const keys = await ask(edges[0], 'DNSKEY')
  const [, key] = /^257 3 13 (.*)/m.exec(keys)!
  writeFileSync(anchor, `trust-anchors { "${domain}." static-key 257 3 13 "${key}"; };\n`)
  const [first, ...others] = await Promise.all(edges.map(edge => read([edge])))
  for (const other of others) assert.deepEqual(other, first)
  assert.match(first!.mail, /fully validated.*mail\.example\.net/s)
  assert.deepEqual(first!.pages, ['200 the shop', '200 sesame hello', '200 sesame hello'])
  return first
})

const over = new AbortController()
const counts = { reads: 0, failures: [] as string[] }
const readers = edges.map(edge => readOn([edge, ...edges.filter(other => other !== edge)]))
stack.defer(async () => {
  over.abort()
  await Promise.all(readers)
})

for (const edge of edges) {
  if (edge === edges.at(-1)) await refused(present, edges[0], 'network convert --yes', /\.3 .*0\.3\.0/)
  begin(`${edge} is upgraded`)
  await stop(edge)
  const words = edge === edges[0] ? `network create --domain ${suffix}` : `edge join ${edgeInvitation}`
  await startEdge(present, edge, edge === edges[1] ? `${words} --set hosting.run=on` : words)
}

begin('names still belong to members')
await inxt(present, 'dora', 'publish site wiki')
await refused(present, edges[1], 'network remove dora', /the sequencer is 203\.0\.113\.1/)
await refused(present, edges[0], 'network remove dora', /dora owns 1 name: wiki/)
await inxt(present, edges[0], 'network assign wiki cleo --yes')
await inxt(present, edges[0], 'network assign wiki dora --yes')
assert.deepEqual((await inxt(present, edges[0], 'network remove dora --names-to ben --yes')).names, ['wiki'])

begin('the network converts')
const convert = () => inxt(present, edges[0], 'network convert --administrator cleo --yes')
const { members } = await convert()
assert.deepEqual(Object.fromEntries(members.map(({ name, sites }: ListedMember) => [name, sites])), {
  edge1: 'all',
  edge2: 'all',
  edge3: 'all',
  ada: ['shop'],
  ben: ['wiki'],
  cleo: 'all',
})
assert.equal((await convert()).isChanged, false)
await refused(present, 'ben', 'publish site shop', /ben has no right to shop/)
await inxt(earlier, 'ada', 'publish site blog')
const late = await invite(present, 'cleo', 'edge')
assert.equal(parseInvitation(late).authority, 'none')
await refused(
  earlier,
  lateEdge,
  `edge join ${late} --no-start --address ${lateEdge} --listen ${lateEdge} ${flagsOf(lateEdge)}`,
  /0\.3\.0/,
)

begin('the command of the release updates an application with a volume')
const ben = new Publisher({
  folder,
  suffix,
  edges: edges.map(address => ({ address, httpPort: 80 })),
  env: {
    HOME: folder,
    XDG_CONFIG_HOME: join(folder, 'ben.config'),
    CONTAINERS_STORAGE_CONF: await writeStorage(folder),
  },
})
await ben.deploy(present, 'first')
await ben.deploy(earlier, 'second')

begin('ada is removed, and ben goes on')
await refused(present, 'cleo', 'network remove ada', /the key acme of corp\.test/)
await inxt(present, 'cleo', 'network remove ada --keep-keys')
assert.deepEqual(
  (await inxt(present, 'cleo', `dns key list ${domain}`)).keys.map((key: DnsKey) => key.isValid),
  [true],
)
await refused(present, 'ada', `dns set ${domain} @ MX 10 elsewhere.example.net`, /member|removed/)
await inxt(present, 'cleo', 'network assign shop ben --yes')
writeFileSync(join(folder, 'site', 'news.txt'), 'by ben')
await inxt(present, 'ben', 'publish site shop')
await inxt(present, 'ben', `dns add ${domain} news TXT ben`)
for (const edge of edges) {
  assert.equal(await page(edge, domain, '/news.txt'), '200 by ben')
  assert.deepEqual(await read([edge]), expected)
}

begin('a server replaces the last administrator')
await inxt(present, edges[1], 'network remove cleo --yes')
await inxt(present, 'eve', `network join ${await invite(present, edges[1], 'administrator')} --as eve`)
assert.equal((await inxt(present, 'eve', 'network role ben viewer')).role, 'viewer')
await refused(present, 'ben', 'kv put greeting shop', /ben is a viewer/)
const { changes } = await inxt(present, 'eve', 'network history --limit 100')
const history = changes.map(({ by, what }: Record<string, string>) => `${by} ${what}`).join('\n')
assert.match(
  history,
  /^ben published shop.*^cleo removed ada.*^ada changed the records.*^ada published shop/ms,
)
assert.match(
  JSON.stringify(await inxt(present, 'eve', 'network history shop')),
  /"ada","what":"set the secret PASSWORD/,
)

begin('the network requires keys')
await inxt(present, 'ada', `dns list ${domain}`)
assert.equal((await inxt(present, 'eve', 'network require-keys --yes')).isChanged, true)
await refused(present, 'ada', `dns list ${domain}`, /ada was removed/)
await refused(earlier, 'ben', 'network members', /needs a key/)
await inxt(present, 'ben', `dns list ${domain}`)

over.abort()
await Promise.all(readers)
console.log(
  `${history}\n${counts.reads} reads of 3 DNS answers and 3 pages, ${counts.failures.length} failures`,
)
for (const failure of counts.failures.slice(0, 20)) console.log(failure)
process.exitCode = counts.failures.length > 0 ? 1 : 0

function begin(what: string): void {
  phase = what
  console.log(`${Math.round(performance.now() / 1000)} s: ${what}`)
}

/** `who` is a member, or the address of a server. */
function launchOf(program: string, who: string) {
  const env = { ...process.env, XDG_CONFIG_HOME: join(folder, `${who}.config`), XDG_CACHE_HOME: folder }
  return { program: join(program, 'cli', 'inxt.mjs'), cwd: folder, env, stopSignal: 'SIGTERM' } as const
}

async function run(program: string, who: string, words: string, input = ''): Promise<Ran> {
  const launch = launchOf(program, who)
  const data = /^\d/.test(who) ? ['--data', who] : []
  const child = spawn(process.execPath, [launch.program, ...words.split(' '), '--json', ...data], launch)
  child.stdin!.end(input)
  const [stdout, stderr, [code]] = await Promise.all([
    text(child.stdout!),
    text(child.stderr!),
    once(child, 'exit'),
  ])
  return { code, stdout, stderr }
}

async function inxt(program: string, who: string, words: string, input?: string) {
  return JSON.parse(outputOf(await run(program, who, words, input), `${who}: ${words}`))
}

async function refused(program: string, who: string, words: string, cause: RegExp): Promise<void> {
  const { code, stdout, stderr } = await run(program, who, words)
  assert.notEqual(code, 0, `${who} could run ${words}`)
  assert.match(stdout + stderr, cause)
}

function flagsOf(address: string): string {
  return `--as edge${address.at(-1)} --set admin.port=948${address.at(-1)}`
}

async function startEdge(program: string, address: string, words: string): Promise<void> {
  const settings = [`domains.roots=${root}`, `dns.addressTtlS=${ttlS}s`, `edge.shutdownDelayMs=${ttlS}s`]
  const edge = {
    ...launchOf(program, address),
    address,
    data: address,
    set: [...settings, 'domains.retryMs=2s'],
  }
  servers.set(address, await startPrivateEdge(`${words} ${flagsOf(address)}`, edge))
}

async function stop(address: string): Promise<void> {
  await servers.get(address)!.stop()
}

function delegate(nameServers: readonly { host: string; addresses: string[] }[]): void {
  const records = nameServers.map(
    ({ host, addresses }) => `${domain}. NS ${host}.\n${host}. A ${addresses[0]}`,
  )
  const head = `$TTL 60\n. SOA a.root. h.root. 1 60 60 600 60\n. NS a.root.\na.root. A ${root}`
  writeFileSync(join(folder, 'root.zone'), `${[head, ...records].join('\n')}\n`)
  servers.set(
    root,
    startInxt(['serve', 'dns', '.=root.zone', '--dns', `${root}:53`], launchOf(present, root)),
  )
}

/** Returns the sorted records of the domain. Rejects if the edge is down. */
async function ask(edge: string, type: string): Promise<string> {
  const { code, stdout } = await ran('dig', [`@${edge}`, '+short', '+tries=2', '+time=5', domain, type])
  assert.equal(code, 0, `${edge} does not answer`)
  return stdout.trim().split('\n').sort().join('\n')
}

async function validatedMail(edge: string): Promise<string> {
  const words = [`@${edge}`, '-a', anchor, `+root=${domain}`, '+nodnssec', '+nottl', domain, 'MX']
  const { stdout, stderr } = await ran('delv', words)
  assert.doesNotMatch(stderr, /connection refused|timed out/)
  return stdout + stderr
}

async function page(address: string, host: string, path: string): Promise<string> {
  const { status, body } = await fetchSite({ address, httpPort: 80 }, host, path)
  return `${status} ${body}`
}

/** Resolvers and browsers try the next server only if one is down. A wrong answer counts. */
async function firstAnswer(addresses: readonly string[], get: (address: string) => Promise<string>) {
  const errors: string[] = []
  for (const address of addresses) {
    try {
      return await get(address)
    } catch (error) {
      errors.push(`${error}`)
    }
  }
  return `no answer: ${errors.join('; ')}`
}

async function read(order: readonly string[]) {
  const named = (await firstAnswer(order, edge => ask(edge, 'A'))).split('\n')
  const targets = order.filter(edge => named.includes(edge))
  const load = (host: string, path: string) => firstAnswer(targets, edge => page(edge, host, path))
  return {
    pages: [await load(domain, '/'), await load(domain, '/state'), await load(`shop.${suffix}`, '/state')],
    nameServers: await firstAnswer(order, edge => ask(edge, 'NS')),
    keys: await firstAnswer(order, edge => ask(edge, 'DNSKEY')),
    mail: await firstAnswer(order, validatedMail),
  }
}

async function readOn(order: readonly string[]): Promise<void> {
  while (!over.signal.aborted) {
    const found = await read(order)
    counts.reads++
    for (const [name, value] of Object.entries(found))
      if (`${value}` !== `${expected[name as keyof typeof found]}`)
        counts.failures.push(`${phase}: ${name} at ${order[0]}: ${JSON.stringify(value).slice(0, 400)}`)
    await delay(500, over.signal)
  }
}

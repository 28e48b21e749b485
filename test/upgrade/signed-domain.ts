// A site with a function, a secret, a value and a signed domain, which an earlier release publishes.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startInxt } from '../harness/launcher.ts'
import { projectRoot, ran, until } from '../harness/processes.ts'
import { fetchSite, pageText } from '../harness/visitor.ts'
import { rootServer, type Servers, suffix } from './servers.ts'
import { firstAnswer } from './visitors.ts'

const domain = 'corp.test'
const files = {
  'index.html': 'the company',
  '_functions.json': '{}',
  'functions/state.js': `export default {
    fetch: async (_, env) => new Response(\`\${env.PASSWORD} \${await env.KV.get('greeting')}\`),
  }`,
}

/** Asks the edges in this order, and rejects if an answer differs from those of the earlier release. */
type Visit = (order: readonly string[]) => Promise<void>

/** The member ada publishes the folder `corp` as the site of that name. */
export async function publishSignedDomain(
  servers: Servers,
  program: string,
  edges: readonly string[],
  stack: AsyncDisposableStack,
): Promise<Visit> {
  const inxt = (words: string, input?: string) => servers.inxt(program, 'ada', words, input)
  mkdirSync(join(servers.folder, 'corp', 'functions'), { recursive: true })
  for (const [path, text] of Object.entries(files)) writeFileSync(join(servers.folder, 'corp', path), text)
  await inxt('publish corp corp --yes')
  await inxt('secret set PASSWORD corp --yes', 'sesame')
  await inxt('kv put greeting corp', 'hello')
  const claimed = await inxt(`domain claim ${domain} corp --yes`)
  writeFileSync(join(servers.folder, 'root.zone'), rootZone(claimed.servers))
  const serveRoot = ['serve', 'dns', '.=root.zone', '--dns', `${rootServer}:53`]
  stack.use(startInxt(serveRoot, servers.launchOf(projectRoot, rootServer)))
  await inxt(`domain dns add ${domain} @ MX 10 mail.example.net`)
  await inxt(`domain dns sign ${domain}`)

  const anchor = join(servers.folder, 'anchor')
  const expected = await until('all edges serve the domain alike', 180_000, async () => {
    const [, key] = /^257 3 13 (.*)/m.exec(await ask(edges[0]!, 'DNSKEY'))!
    writeFileSync(anchor, `trust-anchors { "${domain}." static-key 257 3 13 "${key}"; };\n`)
    const [first, ...others] = await Promise.all(edges.map(edge => read([edge], anchor)))
    for (const other of others) assert.deepEqual(other, first)
    assert.match(first!.mail, /fully validated.*mail\.example\.net/s)
    assert.deepEqual(first!.pages, ['200 the company', '200 sesame hello', '200 sesame hello'])
    return first
  })
  return async order => assert.deepEqual(await read(order, anchor), expected)
}

async function page(address: string, host: string, path: string): Promise<string> {
  const { status, body } = await fetchSite({ address, httpPort: 80 }, host, path)
  return status === 200 ? `${status} ${body}` : pageText({ status, body })
}

function rootZone(nameServers: readonly { host: string; addresses: string[] }[]): string {
  const head = `$TTL 60\n. SOA a.root. h.root. 1 60 60 600 60\n. NS a.root.\na.root. A ${rootServer}\n`
  const delegation = nameServers.map(
    ({ host, addresses }) => `${domain}. NS ${host}.\n${host}. A ${addresses[0]}\n`,
  )
  return head + delegation.join('')
}

/** Returns the sorted records of the domain. Rejects if the edge is down. */
async function ask(edge: string, type: string): Promise<string> {
  const { code, stdout } = await ran('dig', [`@${edge}`, '+short', '+tries=2', '+time=5', domain, type])
  assert.equal(code, 0, `${edge} does not answer`)
  return stdout.trim().split('\n').sort().join('\n')
}

async function validatedMail(edge: string, anchor: string): Promise<string> {
  const words = [`@${edge}`, '-a', anchor, `+root=${domain}`, '+nodnssec', '+nottl', domain, 'MX']
  const { stdout, stderr } = await ran('delv', words)
  assert.doesNotMatch(stderr, /connection refused|timed out/)
  return stdout + stderr
}

async function read(order: readonly string[], anchor: string) {
  const named = (await firstAnswer(order, edge => ask(edge, 'A'))).split('\n')
  const targets = order.filter(edge => named.includes(edge))
  const load = (host: string, path: string) => firstAnswer(targets, edge => page(edge, host, path))
  return {
    pages: [await load(domain, '/'), await load(domain, '/state'), await load(`corp.${suffix}`, '/state')],
    nameServers: await firstAnswer(order, edge => ask(edge, 'NS')),
    keys: await firstAnswer(order, edge => ask(edge, 'DNSKEY')),
    mail: await firstAnswer(order, edge => validatedMail(edge, anchor)),
  }
}

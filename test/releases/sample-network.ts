// The small private network of a recording: how it is filled, and how it is read back. The release and the present
// source answer the same questions.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { readOptionalText } from '../../base/io/file.ts'
import { edgeSecretFile, secretField } from '../../base/io/local-secret.ts'
import { queryDns } from '../../resolver/io/dns-client.ts'
import { types } from '../../resolver/wire/codes.ts'
import { fetchSite } from '../harness/visitor.ts'

export const suffix = 'cdn.test'
/** The chain stores the address and the ports, so they are fixed. */
export const edge = { address: '127.0.44.4', dnsPort: 30_053, httpPort: 30_080 }
export const edgeSettings = [
  `dns.port=${edge.dnsPort}`,
  `http.port=${edge.httpPort}`,
  'overlay.port=30401',
  'redis.port=30379',
  'admin.port=0',
  'edge.shutdownDelayMs=0',
  // Nothing listens there. The real root servers must not be asked.
  'domains.roots=127.0.44.53',
  'functions.sandbox=optional',
]
/** Stands for the folder of the network in its files and in outputs. */
export const folderMark = '@FOLDER@'

/** Runs a command with `--json` in the home folder of a person. */
export type RunCommand = (person: string, line: string) => Promise<unknown>

/** Splits a command line at spaces outside double quotes. */
export function argsOf(line: string): string[] {
  return line.match(/"[^"]*"|\S+/g)!.map(arg => arg.replaceAll('"', ''))
}

// The value expires after 63 years, because the process of a store has the real clock.
const worker = `export default {
  async fetch(request, env) {
    if (new URL(request.url).search === '?fill') {
      await env.KV.put('note', 'with metadata', { metadata: { by: 'ada' }, expirationTtl: 2e9 })
      await env.SESSIONS.put('first', 'in a namespace')
      await env.FILES.put('report', 'an object', { customMetadata: { by: 'ada' } })
    }
    const note = await env.KV.getWithMetadata('note')
    const report = await env.FILES.get('report')
    return Response.json({
      secret: env.WORD,
      note: [note.value, note.metadata],
      session: await env.SESSIONS.get('first'),
      report: [await report.text(), report.customMetadata],
      rows: (await env.DB.prepare('SELECT * FROM goods').all()).results,
    })
  },
}`
const bindings = { kv: ['SESSIONS'], databases: { DB: { name: 'shop' } }, buckets: { FILES: 'files' } }
const files = {
  'site/_functions.json': JSON.stringify(bindings),
  'site/_proxy.json': JSON.stringify({ access: [{ path: '/staff/*', deny: ['127.0.0.0/8'] }] }),
  'site/functions/state.js': worker,
  'site/staff/index.html': 'for staff',
  'site/blocked/index.html': 'for anybody without a rule',
  'secrets.env': 'WORD=a-secret\n',
}

/** Returns the link of the preview, and an API token. `commands` are the names of the release's commands. */
export async function fillNetwork(
  folder: string,
  run: RunCommand,
  commands: readonly string[],
): Promise<{ previewUrl: string; token: string }> {
  const write = async (path: string, text: string): Promise<void> => {
    await mkdir(dirname(join(folder, path)), { recursive: true })
    await writeFile(join(folder, path), text)
  }
  for (const [path, text] of Object.entries(files)) await write(path, text)
  for (const version of ['first', 'second']) {
    await write('site/index.html', `the ${version} version`)
    await run('ada', `publish site shop --message ${version} --skip-trial --yes`)
  }
  await write('site/index.html', 'the preview')
  const preview = (await run('ada', 'publish site shop --preview --branch draft --yes')) as { url: string }
  await run('ada', 'secret import secrets.env shop --yes')
  const sql = "CREATE TABLE goods (name, price); INSERT INTO goods VALUES ('tea', 4.5), ('käse', NULL)"
  await run('ada', `db query "${sql}" shop --database shop`)
  await run('ada', 'bucket put files/page site/index.html shop')
  await run('ada', 'domain claim shop.test shop --yes')
  await run('ada', 'domain dns add shop.test @ MX 10 mail.example.org.')
  await run('ada', 'domain dns add shop.test note TXT kept')
  const key = (await run('ada', 'key new builder --site shop --scope publish,values --yes')) as {
    token: string
  }
  const { invitation } = (await run('ada', 'network invite viewer --site shop')) as { invitation: string }
  await run('ben', `network join ${invitation} --as ben`)
  if (commands.includes('rule add')) await run('ada', 'rule add shop block --path /blocked/* --yes')
  if (commands.includes('network device link')) await addDevice(run)
  const filled = await fetchSite(edge, `shop.${suffix}`, '/state?fill')
  if (filled.status !== 200) assert.fail(JSON.stringify(await run('ada', 'logs shop')))
  return { previewUrl: preview.url, token: key.token }
}

/** Stores what release 0.6.0 added: a device, a domain without a site, and a rule with a ban. */
async function addDevice(run: RunCommand): Promise<void> {
  const { link } = (await run('ada', 'network device link')) as { link: string }
  await run('phone', `network join ${link} --as phone`)
  await run('phone', 'domain dns add shop.test phone TXT kept')
  await run('phone', 'domain add added.test --yes')
  await run('phone', 'rule add shop limit 600/min --ban 1h --yes')
}

/** Commands that show stored data. Their values must stay the same. */
export const dataCommands = [
  'history shop',
  'history shop --previews',
  'secret list shop',
  'kv list shop --prefix note',
  'db list shop',
  'db query "SELECT * FROM goods" shop --database shop',
  'bucket list files shop',
  'domain dns list shop.test',
  'key list',
  'rule list shop',
  'network members',
  'network history',
  'network device list',
  'name show shop',
]

/** Commands that show the present state. Only their fields must stay. */
export const stateCommands = ['sites', 'stats shop', 'network list', 'network show']

/** Routes without credentials, with the path of one request. */
export const publicRoutes = {
  'GET /inxt/status': '/inxt/status',
  'GET /inxt/condition': '/inxt/condition',
  'GET /inxt/edges': '/inxt/edges',
  'GET /inxt/ports': '/inxt/ports',
  'GET /inxt/load': '/inxt/load',
  'GET /inxt/domains/<domain>': '/inxt/domains/shop.test',
  'GET /inxt/names/<label>/changes': '/inxt/names/shop/changes',
  'GET /inxt/receipts/<name>': '/inxt/receipts/shop',
  'GET /v1/machines': '/v1/machines',
}

/** Leaves out the routes for which the network requires a key. */
export async function callPublicRoutes(folder: string): Promise<Record<string, unknown>> {
  // Releases after 0.5.0 show the whole status only with the local secret.
  const secret = await readOptionalText(join(folder, 'edge', edgeSecretFile))
  const headers = secret === undefined ? {} : { [secretField]: secret.trim() }
  const responses: Record<string, unknown> = {}
  for (const [route, path] of Object.entries(publicRoutes)) {
    const { status, body } = await fetchSite(edge, edge.address, path, headers)
    if (status === 403) continue
    assert.equal(status, 200, `${route}: ${body}`)
    responses[route] = JSON.parse(`${body}`)
  }
  return responses
}

export const staticPaths = ['/', '/staff/', '/blocked/']
export const functionPath = '/state'

/** Returns what visitors and DNS clients get. Error pages may change, so only their status counts. */
export async function visitNetwork(
  previewUrl: string,
  paths: readonly string[] = [...staticPaths, functionPath],
): Promise<Record<string, string | number>> {
  const seen: Record<string, string | number> = {}
  for (const url of [...paths.map(path => `http://shop.${suffix}${path}`), previewUrl]) {
    const { hostname, pathname, search } = new URL(url)
    let page = await fetchSite(edge, hostname, pathname + search)
    // A preview link trades its token for a cookie.
    const cookie = page.headers['set-cookie']?.[0]?.split(';')[0]
    if (cookie !== undefined) page = await fetchSite(edge, hostname, '/', { cookie })
    seen[url] = page.status === 200 ? `${page.body}` : page.status
  }
  const query = { server: edge.address, port: edge.dnsPort, type: types.A, timeoutMs: 60_000 }
  const { answers } = await queryDns({ ...query, name: `shop.${suffix}` })
  seen[`A shop.${suffix}`] = answers.length
  return seen
}

// A site with everything that needs trust, and the check that an edge which joins later gets none of it.

import assert from 'node:assert/strict'
import { glob, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type OpenNetwork, type Operator, suffix } from '../../bed/open-network.ts'
import { until } from '../../harness/processes.ts'
import { Browser, lookUp, pageText } from '../../harness/visitor.ts'
import { writeSite } from '../sites.ts'
import { apiRule } from './api-origin.ts'
import type { Publisher } from './publisher.ts'

export const privateSite = 'vault'
export const privateDomain = 'vault.example.org'
export const privateHosts = [`${privateSite}.${suffix}`, privateDomain]
/** Every private text has this mark. */
const mark = 'for-trusted-edges'

const files = {
  'index.html': 'public',
  'staff/list.txt': `file ${mark}`,
  '_proxy.json': JSON.stringify({ access: [{ path: '/staff/*', passwordSecret: 'STAFF' }] }),
  '_functions.json': '{}',
  'functions/visit.js': `export default {
    async fetch(request, env) {
      const count = Number(await env.KV.get('visits ${mark}')) + 1
      await env.KV.put('visits ${mark}', String(count))
      return new Response(\`\${env.API_KEY.length} \${count}\`)
    },
  }`,
}

export function writePrivateSite({ bed, folder }: OpenNetwork): Promise<string> {
  const own = Object.entries(files).map(([path, text]) => ({ path, bytes: Buffer.from(text) }))
  return writeSite({ name: privateSite, files: [...own, apiRule(bed)] }, folder)
}

/** The site trusts the edges that run now. */
export async function publishPrivateSite(network: OpenNetwork, publisher: Publisher): Promise<void> {
  const secrets = join(network.folder, 'secrets.env')
  await writeFile(secrets, `API_KEY=${mark}\nSTAFF=ada:${mark}\n`)
  await publisher.run(['secret', 'import', secrets, privateSite, '--edges', 'all'])
  await publisher.run(['publish', await writePrivateSite(network), privateSite, '--yes'])
  const claim = ['domain', 'claim', privateDomain, privateSite, '--cname', '--yes', '--json']
  const { records } = JSON.parse(await publisher.run(claim)) as { records: Record<string, string>[] }
  await network.addRecords(records.map(({ name, type, data }) => `${name}. 30 IN ${type} ${data}`))
  for (const host of privateHosts) await untilCounted(network, network.operators[0]!, host)
}

/** Returns the number of visits that the function has stored. */
export function untilCounted(network: OpenNetwork, { plan }: Operator, host: string): Promise<number> {
  return until(`the function of ${host} answers at edge ${plan.number}`, 180_000, async () => {
    const page = await new Browser(network.world.issuer).load(plan.address, host, '/visit')
    assert.equal(page.status, 200, pageText(page))
    const [length, count] = `${page.body}`.split(' ').map(Number)
    assert.equal(length, mark.length)
    return count
  })
}

/** Visits the site at `late` by every address, and then searches that edge's DNS answers and files. */
export async function requireNothingAt(network: OpenNetwork, late: Operator): Promise<void> {
  const browser = new Browser(network.world.issuer)
  const { address, folder } = late.plan
  for (const host of privateHosts) {
    await assert.rejects(browser.load(address, host, '/'), `the edge has a TLS key of ${host}`)
    for (const path of ['/', '/visit', '/staff/list.txt', '/_redirects', '/_proxy.json', '/api/orders']) {
      const page = await browser.load(address, host, path, 'http')
      assert.ok(!page.body.includes(mark), `${host}${path}: ${pageText(page)}`)
    }
  }
  for (const { plan } of network.operators) {
    const named = await lookUp(plan.address, privateHosts[0]!, 'A')
    assert.ok(named.length > 0 && !named.includes(address), `edge ${plan.number} returns ${named}`)
  }
  for await (const entry of glob('**', { cwd: folder, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (!entry.isFile() || entry.name.endsWith('.log')) continue
    const bytes = await readFile(path).catch(() => Buffer.of())
    // Secrets and keys are encrypted there, but the name of their site is not.
    const marks = /(values|stores)\.sqlite|certificates/.test(path) ? [mark, privateSite] : [mark]
    assert.ok(!marks.some(one => bytes.includes(one) || entry.name.includes(one)), `${path} has private data`)
  }
}

// Queries of a function at the leader of its database, beside the same ones under miniflare (test/miniflare.ts).
//
//   npm run bench -- databases
//
// The devnet has one edge, which therefore leads. Both flush each write to the disk. One request makes a hundred
// queries one after the other. The servers take turns, and the median of each counts.

import { execFile } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Agent, request } from 'undici'
import { onDevnet } from '../../test/harness/launcher.ts'
import { inxtPath } from '../../test/harness/processes.ts'
import { serveInMiniflare } from '../../test/miniflare.ts'

const rounds = 7
const queries = 100
const compatibilityDate = '2026-12-01'
const script = `const statements = {
  '/fill': \`CREATE TABLE t (id INTEGER PRIMARY KEY, text);
    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000)
    INSERT INTO t SELECT i, hex(randomblob(40)) FROM n WHERE ?\`,
  '/one-row': 'SELECT * FROM t WHERE id = ?',
  '/100-rows': 'SELECT * FROM t WHERE id > ? LIMIT 100',
  '/insert': 'INSERT INTO t (text) VALUES (?)',
}
export default {
  async fetch(request, { DB }) {
    const { pathname } = new URL(request.url)
    if (!(pathname in statements)) return new Response()
    for (let i = pathname === '/fill' ? 1 : ${queries}; i > 0; i--) await DB.prepare(statements[pathname]).bind(i).all()
    return new Response()
  },
}`

const ports = [
  '--dns-port=5381',
  '--http-port=8181',
  '--https-port=8481',
  '--overlay-port=4081',
  '--chain-port=8581',
]
await onDevnet(
  ['--edges=1', '--network=81', '--no-examples', ...ports],
  async ({ folder, edges: [edge] }) => {
    await using stack = new AsyncDisposableStack()
    const site = join(folder, 'site')
    await mkdir(site)
    await writeFile(join(site, '_worker.js'), script)
    await writeFile(
      join(site, '_functions.json'),
      JSON.stringify({ compatibilityDate, databases: { DB: { name: 'main' } } }),
    )
    const words = [inxtPath, 'publish', site, 'sql', '--data', folder, '--yes', '--json']
    const { urls } = JSON.parse((await promisify(execFile)(process.execPath, words)).stdout)
    const headers = { host: new URL(urls[0]).hostname }
    const servers = [
      `http://${edge!.address}:${edge!.httpPort}`,
      await serveInMiniflare(stack, script, compatibilityDate),
    ]
    const dispatcher = stack.adopt(new Agent(), agent => agent.close())
    const queryMs = async (server: string, path: string): Promise<number> => {
      const startedAt = performance.now()
      const { statusCode, body } = await request(new URL(path, server), {
        method: 'POST',
        headers,
        dispatcher,
      })
      const text = await body.text()
      if (statusCode !== 200) throw new Error(`${server}: ${statusCode} ${text}`)
      return (performance.now() - startedAt) / queries
    }
    for (const server of servers) await queryMs(server, '/fill')
    // Both servers compile their code during the first queries.
    for (let i = 0; i < 20; i++) for (const server of servers) await queryMs(server, '/one-row')
    for (const path of ['/one-row', '/100-rows', '/insert']) {
      const times = servers.map((): number[] => [])
      for (let round = 0; round < rounds; round++)
        for (const [i, server] of servers.entries()) times[i]!.push(await queryMs(server, path))
      const [own, other] = times.map(all => all.sort((a, b) => a - b)[rounds >> 1]!) as [number, number]
      const figures = `edge ${own.toFixed(2)} ms, miniflare ${other.toFixed(2)} ms, ratio ${(own / other).toFixed(2)}`
      console.log(`${path.slice(1).padEnd(10)}${figures}`)
    }
  },
)

// What a client sees of the network: publishing, the pages of a site, and the status of an edge.

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { get } from 'node:http'
import { buffer } from 'node:stream/consumers'
import type { Network, NetworkEdge } from '../../client/network-profile.ts'
import { inxt, type Ran, ran, until } from './devnet.ts'
import { dig, digShort } from './tools.ts'

export interface EdgeView extends NetworkEdge {
  readonly peer: string
  /** The edge holds these roots completely. */
  readonly holds: readonly string[]
  readonly counts: Readonly<Record<string, number>>
  readonly aliveAddresses: readonly string[]
  /** The edge names these addresses in DNS. */
  readonly serving: readonly string[]
}

export interface Got {
  readonly status: number
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: Buffer
}

/** One request on a new connection. Rejects if the connection fails or is cut. */
export function fetchSite(
  edge: { address: string; httpPort: number },
  host: string,
  path: string,
  fields: Readonly<Record<string, string>> = {},
): Promise<Got> {
  return new Promise((resolve, reject) => {
    const headers = { ...fields, host: `${host}:${edge.httpPort}` }
    const request = get({
      host: edge.address,
      port: edge.httpPort,
      path,
      headers,
      agent: false,
      timeout: 120_000,
    })
    request.once('error', reject)
    request.once('timeout', () => request.destroy(new Error('no answer within 2 minutes')))
    request.once('response', response => {
      buffer(response).then(
        body => resolve({ status: response.statusCode!, headers: response.headers, body }),
        reject,
      )
    })
  })
}

export async function edgeView(edge: NetworkEdge): Promise<EdgeView> {
  const { status, body } = await fetchSite(edge, edge.address, '/inxt/status')
  if (status !== 200) throw new Error(`${edge.address}: status ${status}`)
  const view = JSON.parse(body.toString()) as {
    content: { holds: string[] }
    counts: Record<string, number>
    members: { host: string; standing: string }[]
    peer: string
    serving: string[]
  }
  const alive = view.members.filter(({ standing }) => standing === 'alive').map(({ host }) => host)
  const { content, counts, peer, serving } = view
  return { ...edge, peer, holds: content.holds, counts, aliveAddresses: alive.sort(), serving }
}

export function digAt(
  edge: { address: string; dnsPort: number },
  ...words: string[]
): ReturnType<typeof dig> {
  return dig(edge.address, edge.dnsPort, ...words)
}

export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

export interface Published {
  readonly name: string
  readonly root: string
  readonly uploadedTo: string
  readonly holders: readonly string[]
  readonly edges: readonly { readonly address: string; readonly resolvedMs: number }[]
  readonly urls: readonly string[]
}

/** `run` runs the command, by default in a process of its own. */
export async function publish(
  data: string,
  folder: string,
  name: string,
  run: (words: readonly string[]) => Promise<Ran> = inxt,
): Promise<Published> {
  const { code, stdout, stderr } = await run(['publish', folder, name, '--data', data, '--json'])
  assert.equal(code, 0, stderr)
  return JSON.parse(stdout) as Published
}

/** Number of edges that a site is assigned to: the default of `content.replicas`. */
const homes = 3

/**
 * The edges that hold `root`, including all assigned ones, and one that does not hold it and will not by itself.
 */
export async function insiderAndOutsider(
  network: Network,
  root: string,
): Promise<{ holders: EdgeView[]; outsider: EdgeView }> {
  return until(`${homes} edges hold ${root}`, 60_000, async () => {
    const views = await Promise.all(network.edges.map(edgeView))
    const holders = views.filter(view => view.holds.includes(root))
    const outsider = views.find(view => !view.holds.includes(root))
    return holders.length >= homes && outsider !== undefined ? { holders, outsider } : undefined
  })
}

/** Queries one server with the current key of `zone` as trust anchor; returns both output streams of delv. */
export async function delvAt(
  { address, dnsPort }: { address: string; dnsPort: number },
  zone: string,
  anchor: string,
): Promise<(...question: string[]) => Promise<string>> {
  const [dnskey] = await digShort(address, dnsPort, zone, 'DNSKEY')
  const [flags, protocol, algorithm, ...key] = dnskey!.split(' ')
  const words = `${flags} ${protocol} ${algorithm} "${key.join('')}"`
  await writeFile(anchor, `trust-anchors { "${zone}." static-key ${words}; };\n`)
  return async (...question) => {
    const at = [`@${address}`, '-p', `${dnsPort}`, '-a', anchor, `+root=${zone}`, '+nodnssec']
    const { stdout, stderr } = await ran('delv', [...at, ...question])
    return stdout + stderr
  }
}

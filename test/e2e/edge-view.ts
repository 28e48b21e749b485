// What a client sees of the network: the status of an edge, its DNS answers, and where a site is published.

import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import type { Network, NetworkEdge } from '../../client/network/network-profile.ts'
import { inxt, outputOf, type Ran, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { dig, digShort } from './tools.ts'

export interface EdgeView extends NetworkEdge {
  readonly peer: string
  /** Roots that the edge holds completely. */
  readonly holds: readonly string[]
  readonly counts: Readonly<Record<string, number>>
  readonly aliveAddresses: readonly string[]
  /** Addresses that the edge lists in DNS. */
  readonly serving: readonly string[]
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
  return JSON.parse(outputOf(await run(['publish', folder, name, '--data', data, '--json']))) as Published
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

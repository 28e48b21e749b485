// Reads which edges the owner of a site admits, from the file `_edges` of its present version.
//
// DNS never waits: until the file of a new version is read, that of the previous one counts, and at first none.

import { boundedCache } from '../../base/cache-bound.ts'
import { isFault } from '../../base/fault.ts'
import type { Content } from '../../edge/dependencies.ts'
import {
  type EdgePolicy,
  parseEdgePolicy,
  policyBytesMax,
  policyFile,
} from '../../resolver/selection/edge-policy.ts'
import type { EdgeContext } from '../edge-context.ts'

const sitesMax = 10_000
/** Queries for unknown sites cannot make the edge fetch more than this at a time. */
const readingMax = 16
const timeoutMs = 10_000

export interface KnownPolicy {
  readonly root: string
  readonly policy: EdgePolicy | undefined
}

export interface SitePolicies {
  /** Returns undefined for a site without a policy. */
  policyOf(label: string, root: string): EdgePolicy | undefined
  /** Whether `policyOf` has begun to read a file for the site. */
  isReading(label: string): boolean
  /** Returns the policy that was read last, and reads nothing. */
  known(label: string): KnownPolicy | undefined
  /** Calls `action` after each attempt to read a file. */
  onRead(action: (label: string, isReplaced: boolean) => void): void
}

export function createSitePolicies(
  { log }: Pick<EdgeContext, 'log'>,
  content: Pick<Content, 'resolve' | 'read'>,
): SitePolicies {
  const sites = boundedCache<string, KnownPolicy>(sitesMax)
  const reading = new Set<string>()
  const actions: ((label: string, isReplaced: boolean) => void)[] = []
  const read = async (root: string): Promise<EdgePolicy | undefined> => {
    const signal = AbortSignal.timeout(timeoutMs)
    const found = await content.resolve(root, policyFile, signal)
    if (found.kind !== 'file' || found.sizeBytes === 0 || found.sizeBytes > policyBytesMax) return undefined
    const chunks: Uint8Array[] = []
    const range = { start: 0, end: found.sizeBytes }
    for await (const chunk of content.read(root, found.cid, range, signal)) chunks.push(chunk)
    return parseEdgePolicy(Buffer.concat(chunks).toString('utf8'))
  }
  const load = async (label: string, root: string): Promise<void> => {
    if (reading.size >= readingMax || reading.has(label)) return
    reading.add(label)
    const before = sites.peek(label)?.policy
    try {
      sites.set(label, { root, policy: await read(root) })
    } catch (error) {
      // Other tools than `inxt publish` may publish a file with errors; a missing block is requested again.
      if (isFault(error, 'config/invalid')) sites.set(label, { root, policy: undefined })
      else if (!isFault(error)) log.warn({ err: error, label }, 'reading the edges of a site failed')
    } finally {
      reading.delete(label)
      for (const action of actions) action(label, sites.peek(label)?.policy !== before)
    }
  }
  const policyOf: SitePolicies['policyOf'] = (label, root) => {
    // Noting the use takes longer than the look-up, and matters only when sites are evicted.
    const known = sites.size < sitesMax ? sites.peek(label) : sites.get(label)
    if (known?.root !== root) void load(label, root)
    return known?.policy
  }
  return {
    policyOf,
    isReading: label => reading.has(label),
    known: label => sites.peek(label),
    onRead: action => void actions.push(action),
  }
}

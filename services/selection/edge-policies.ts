// Reads which edges the owner of a site admits, from the file `_edges` of its present version.
//
// DNS never waits: until the file of a new version is read, that of the previous one counts, and at first none.

import { buffer } from 'node:stream/consumers'
import { boundedCache } from '../../base/cache-bound.ts'
import { isFault, unlessFault } from '../../base/fault.ts'
import type { Content } from '../../edge/dependencies.ts'
import {
  type EdgePolicy,
  parseEdgePolicy,
  policyBytesMax,
  policyFile,
} from '../../resolver/selection/edge-policy.ts'
import type { EdgeContext } from '../edge-context.ts'
import { isStaticVersion, type VersionFiles } from './static-version.ts'

const sitesMax = 10_000
/** Queries for unknown sites cannot make the edge fetch more than this at a time. */
const readingMax = 16
const timeoutMs = 10_000

export interface KnownPolicy {
  readonly root: string
  readonly policy: EdgePolicy | undefined
  /** Whether every edge can serve the version, also one that the site does not trust. */
  readonly isStatic?: boolean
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
  /** Whether it matters if a version is static. */
  judgesVersions: () => boolean = () => false,
): SitePolicies {
  const sites = boundedCache<string, KnownPolicy>(sitesMax)
  const reading = new Set<string>()
  const actions: ((label: string, isReplaced: boolean) => void)[] = []
  const read = async (root: string): Promise<KnownPolicy> => {
    const signal = AbortSignal.timeout(timeoutMs)
    const files: VersionFiles = {
      has: async path => (await content.resolve(root, path, signal)).kind !== 'missing',
      async read(path, bytesMax) {
        const found = await content.resolve(root, path, signal)
        if (found.kind !== 'file' || found.sizeBytes === 0 || found.sizeBytes > bytesMax) return undefined
        return buffer(content.read(root, found.cid, { start: 0, end: found.sizeBytes }, signal))
      },
    }
    const bytes = await files.read(policyFile, policyBytesMax)
    // Other tools than `inxt publish` may publish a file with errors.
    const policy = bytes && unlessFault(() => parseEdgePolicy(bytes.toString('utf8')))
    return { root, policy, isStatic: judgesVersions() && (await isStaticVersion(files)) }
  }
  const load = async (label: string, root: string): Promise<void> => {
    if (reading.size >= readingMax || reading.has(label)) return
    reading.add(label)
    const before = sites.peek(label)?.policy
    try {
      sites.set(label, await read(root))
    } catch (error) {
      // A missing block is requested again.
      if (!isFault(error)) log.warn({ err: error, label }, 'reading the edges of a site failed')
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

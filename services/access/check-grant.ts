// Checks the grant of a request (registry-contract/signed/upload-grant.ts): its signer needs the route's action.

import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { GrantAction } from '../../base/api/route.ts'
import { assert, Fault } from '../../base/fault.ts'
import type { ClientLimits } from '../../base/limits/client-limits.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { CallerCheck, UncheckedRequest } from '../../edge/serve-route.ts'
import {
  allSites,
  commandRoot,
  decodeGrant,
  type Grant,
  grantText,
  liftBansRoot,
  logsRoot,
  secretsRoot,
  signerOf,
  signInTestRoot,
  smokeTestRoot,
  statisticsRoot,
  valuesRoot,
  versionsRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import type { Publisher } from '../host.ts'
import type { ContentRights } from '../privacy/content-rights.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { smokeTestApi } from '../publish/api/smoke-test.ts'
import { ruleApi } from '../rules/api.ts'
import type { SiteAccess } from './site-access.ts'

interface Recorder {
  record(label: string, entry: Record<'by' | 'kind' | 'what', string>): Promise<void>
}

export interface GrantCheckOptions {
  readonly access: Pick<SiteAccess, 'network' | 'require' | 'contractSigner' | 'confirmRights'>
  /** Returns the system time, because grants expire at a date. */
  readonly now: () => number
  readonly activity?: Recorder | undefined
  /** Decides whose version a smoke test may run. */
  readonly rights?: Pick<ContentRights, 'requireVersion'>
}

export interface Granted extends Publisher {
  readonly authorization: string
  readonly account: string
}

/** Faults: access/denied, name/invalid for an unregistered name, net/limited. */
export type GrantCheck = CallerCheck<'publisher', Granted>

/** Checked signatures are kept, because a publisher sends the same grant with each request. */
const checkedMax = 1000

export function createGrantCheck(
  { access, now, activity, rights }: GrantCheckOptions,
  { countSignature }: Pick<ClientLimits, 'countSignature'>,
): GrantCheck {
  const signers = new LRUCache<string, string>({ max: checkedMax })
  async function check(request: UncheckedRequest): Promise<Granted> {
    const { route, fields, client, params, peer } = request
    assert(route.caller === 'publisher', 'only routes for publishers take a grant')
    const authorization = fieldValue(fields, 'authorization')
    const grant = decodeGrant(authorization, now())
    const name = grant.name === allSites ? (params['name'] ?? '') : grant.name
    const root = await requiredRoot(route.action, request, grant)
    if (name !== (params['name'] ?? name) || root === undefined)
      throw new Fault('access/denied', 'the grant is for another name or purpose')
    if (grant.holder === undefined && needsHolder(route))
      throw new Fault('access/denied', 'the grant has no holder')
    requireHolder(grant, access.network, peer)
    if (!signers.has(authorization!)) {
      countSignature(client)
      signers.set(authorization!, signerOf(grant) ?? '')
    }
    const signer = signers.get(authorization!) || undefined
    const signed = { text: grantText(grant), signature: grant.signature, signer }
    const account = (await access.contractSigner(name, signed, client)) ?? signer
    const isValid = await access.require(account, route.action, name, { isUpload: isUpload(route) })
    // The chain would refuse the transaction of a revoked key. A smoke test reads secrets without one.
    if (isSmokeTest(route)) {
      await access.confirmRights()
      await access.require(account, route.action, name)
      await rights?.requireVersion(account!, formatCid(parseCid(params['root']!)))
    }
    const record: Publisher['record'] = async (kind, what) =>
      activity?.record(name, { by: account!, kind, what })
    return {
      grant: { ...grant, name, root },
      authorization: authorization!,
      account: account!,
      isValid,
      record,
    }
  }
  return { caller: 'publisher', check }
}

/** Fault access/denied. */
export function requireHolder({ holder }: Grant, network: string, peer: string | undefined): void {
  if (holder !== undefined && (holder.network !== network || holder.key !== peer))
    throw new Fault('access/denied', 'the grant is for another network or holder')
}

const isUpload = ({ path }: UncheckedRequest['route']): boolean =>
  [publisherApi.missing, publisherApi.blocks, publisherApi.complete, publisherApi.hold].some(
    route => route.path === path,
  )

/** Whether a route acts on live data. The grant of an upload, which edges pass on, must not open such a route. */
const isSmokeTest = ({ path }: UncheckedRequest['route']): boolean =>
  [publisherApi.tryPage, publisherApi.migrateVersion, publisherApi.checkStores].some(
    route => route.path === path,
  )

/** Whoever has seen a grant without a holder can repeat it. */
const needsHolder = (route: UncheckedRequest['route']): boolean =>
  isSmokeTest(route) ||
  [smokeTestApi.visitsOfSite.path, ruleApi.fileKeys.path].some(path => path === route.path)

const fixedRoots = {
  statistics: statisticsRoot,
  logs: logsRoot,
  secretNames: secretsRoot,
  values: valuesRoot,
  manage: signInTestRoot,
}

/** Returns the root of the grant if it fits the action of the route. Quotas count by the canonical form of a CID. */
async function requiredRoot(
  action: GrantAction,
  { bytes, route, params }: UncheckedRequest,
  { root }: Grant,
): Promise<string | undefined> {
  if (isSmokeTest(route)) return root === smokeTestRoot + params['root'] ? root : undefined
  if (route.path === smokeTestApi.visitsOfSite.path && action === 'publish' && root.startsWith(smokeTestRoot))
    return root
  if (route.path === ruleApi.liftBans.path) return root === liftBansRoot ? root : undefined
  if (route.path === ruleApi.fileKeys.path) return root === versionsRoot ? root : undefined
  if (action === 'publish' || action === 'publish-previews') return formatCid(parseCid(root))
  const required =
    action === 'command'
      ? commandRoot +
        createHash('sha256')
          .update(await bytes())
          .digest('hex')
      : fixedRoots[action]
  return root === required ? root : undefined
}

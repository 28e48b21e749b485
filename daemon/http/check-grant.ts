// Checks the grant of a request (registry-contract/signed/upload-grant.ts): its signer must own the name on chain, or
// be its delegate for the content.

import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import type { GrantPurpose } from '../../base/api/route.ts'
import { assert, Fault, unknownNameMeaning } from '../../base/fault.ts'
import { formatCid, parseCid } from '../../content/dag/cid.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import type { CallerCheck, UncheckedRequest } from '../../edge/serve-route.ts'
import {
  allSites,
  commandRoot,
  decodeGrant,
  type Grant,
  grantText,
  logsRoot,
  secretsRoot,
  signerOf,
  statisticsRoot,
  valuesRoot,
} from '../../registry-contract/signed/upload-grant.ts'
import type { SiteAccess } from '../chain/site-access.ts'
import type { ClientLimits } from './api-rate-limits.ts'

export interface GrantCheckOptions {
  /** Returns the owner and the deploy key in lower case, or undefined for an unregistered name. */
  readonly publishersOf: (label: string) => readonly [owner: string, ...others: string[]] | undefined
  readonly access: Pick<SiteAccess, 'network' | 'watchScope' | 'contractOwners'>
  /** Returns the system time, because grants expire at a date. */
  readonly now: () => number
}

export interface Granted {
  readonly grant: Grant
  readonly authorization: string
}

/** Faults: access/denied, name/invalid for an unregistered name, net/limited. */
export type GrantCheck = CallerCheck<'publisher', Granted>

/** Checked signatures are kept, because a publisher sends the same grant with each request. */
const checkedMax = 1000

export function createGrantCheck(
  { publishersOf, access, now }: GrantCheckOptions,
  { countSignature }: Pick<ClientLimits, 'countSignature'>,
): GrantCheck {
  const signers = new LRUCache<string, string>({ max: checkedMax })
  async function check(request: UncheckedRequest): Promise<Granted> {
    const { route, fields, client, params, peer } = request
    assert(route.caller === 'publisher', 'only routes for publishers take a grant')
    const authorization = fieldValue(fields, 'authorization')
    const grant = decodeGrant(authorization, now())
    const name = grant.name === allSites ? (params['name'] ?? '') : grant.name
    const publishers = publishersOf(name)
    if (publishers === undefined) {
      throw new Fault('name/invalid', `the name ${name} is not registered`, {
        meaning: unknownNameMeaning,
        hint: 'If it was registered just now, the edge sees it with the next block: try again.',
      })
    }
    let signer = signers.get(authorization!)
    if (signer === undefined) {
      countSignature(client)
      signers.set(authorization!, (signer = signerOf(grant) ?? 'nobody'))
    }
    const [owner] = publishers
    const isOfContract = (): Promise<boolean> | undefined =>
      access.contractOwners?.hasSigned(owner, grantText(grant), grant.signature, client)
    if (!publishers.includes(signer) && (await isOfContract())) signer = owner
    if (signer === 'nobody') throw new Fault('access/denied', 'the grant has no valid signature')
    if (!publishers.includes(signer))
      throw new Fault('access/denied', `${name} belongs to ${owner}, the grant is signed by ${signer}`)
    const root = await requiredRoot(route.grant, request, grant)
    if (name !== (params['name'] ?? name) || root === undefined)
      throw new Fault('access/denied', 'the grant is for another name or purpose')
    const { holder } = grant
    if (holder !== undefined && (holder.network !== access.network || holder.key !== peer))
      throw new Fault('access/denied', 'the grant is for another network or holder')
    if (route.grant !== 'upload' && !(await access.watchScope(name, signer, route.grant))()) {
      throw new Fault('access/denied', `the deploy key of ${name} lacks the scope "${route.grant}"`, {
        hint: `The owner sets the scopes with: inxt deploy-key new ${name} --scope SCOPE`,
      })
    }
    return { grant: { ...grant, name, root }, authorization: authorization! }
  }
  return { caller: 'publisher', check }
}

const fixedRoots = { statistics: statisticsRoot, logs: logsRoot, secrets: secretsRoot, values: valuesRoot }

/** Returns the root of the grant if it fits the purpose of the route. Quotas count by the canonical form of a CID. */
async function requiredRoot(
  purpose: GrantPurpose,
  { bytes }: UncheckedRequest,
  { root }: Grant,
): Promise<string | undefined> {
  if (purpose === 'upload') return formatCid(parseCid(root))
  const required =
    purpose === 'command'
      ? commandRoot +
        createHash('sha256')
          .update(await bytes())
          .digest('hex')
      : fixedRoots[purpose]
  return root === required ? root : undefined
}

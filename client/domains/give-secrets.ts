// Gives secrets to the edges that an owner admits: a zone-signing key, or the secret of a key for RFC 2136.

import { fromHex } from '../../base/bytes.ts'
import { isListed, isPeerKey } from '../../base/edge-list.ts'
import { Fault, withoutFault } from '../../base/fault.ts'
import { parseIpv4 } from '../../base/ip-address.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { type PeerId, peerIdOf, publicKeyOf } from '../../overlay/peer-id.ts'
import {
  admittedList,
  type LogId,
  type Secret,
  type Signing,
  secretPurpose,
  type ZoneSettings,
} from '../../resolver/changes/change.ts'
import { dnskeyText } from '../../resolver/changes/change-key.ts'
import { deleteForm, dsTexts } from '../../resolver/changes/key-records.ts'
import { dataOfEntry } from '../../resolver/changes/record-sets.ts'
import { signSet } from '../../resolver/dnssec/rrsig.ts'
import { defaultPlan, type KeyUse } from '../../resolver/dnssec/sign-zone.ts'
import { types } from '../../resolver/wire/codes.ts'
import { parseName } from '../../resolver/wire/name.ts'
import { dataText } from '../../resolver/wire/presentation.ts'
import { provenEdges } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'

/** The value of --edges: `all`, or IPv4 addresses and keys. */
export type Admission = NonNullable<ZoneSettings['edges']>
/** The admitted edges as a change states them. */
export interface Admitted extends Pick<ZoneSettings, 'admitted'> {
  readonly edges: Admission
  /** On an open network, the keys of the edges that the site trusts. No other edge gets a secret. */
  readonly trusted?: readonly string[] | undefined
}

/** Maximum direct recipients. The other admitted edges get the secret from them. */
const recipientsMax = 16

export const admissionHint =
  'Name the edges that you trust with --edges ADDRESS,ADDRESS, or all of them with --edges all.'

/** Reads the option --edges. Fault input/invalid. */
export function parseAdmission(typed: string): Admission {
  if (typed === 'all') return typed
  const addresses = [...new Set(typed.split(',').map(text => text.trim().toLowerCase()))].sort()
  const wrong = addresses.find(address => parseIpv4(address) === undefined && !isPeerKey(address))
  if (wrong !== undefined)
    throw new Fault(
      'input/invalid',
      `--edges: ${JSON.stringify(wrong)} is not an IPv4 address or the key of an edge`,
      {
        hint: admissionHint,
      },
    )
  return addresses
}

/** Returns the keys of admitted edges. Faults: input/invalid, net/unreachable, chain/*. */
export async function recipientsOf(chain: OpenChain, domain: string, choice: Admitted): Promise<PeerId[]> {
  const registered = await provenEdges(chain)
  const admitted = admittedList(choice) ?? choice.trusted
  if (admitted === undefined)
    return rendezvous(
      domain,
      registered.map(({ peerKey }) => peerIdOf(fromHex(peerKey)!)),
      recipientsMax,
    )
  const unknown = admitted.find(
    item => !isPeerKey(item) && !registered.some(({ addresses }) => addresses[0] === item),
  )
  if (unknown !== undefined)
    throw new Fault('input/invalid', `no edge is registered at ${unknown}`, {
      hint: '`inxt status` lists the edges.',
    })
  const edges = registered
    .map(({ addresses: [address = ''], peerKey }) => ({ address, peerKey }))
    .filter(edge => isListed(admitted, edge) && (choice.trusted?.includes(edge.peerKey) ?? true))
  const keys = edges.map(({ peerKey }) => peerKey)
  // Anybody can register any address, so the key must answer there.
  const channel = await PrivateEdges.open(chain)
  const addresses = [...new Set(edges.map(({ address }) => address))]
  const proofs = await Promise.all(
    rendezvous(domain, addresses, recipientsMax).map(address =>
      channel.prove({ address, keys }).catch(withoutFault),
    ),
  )
  const peers = proofs.flatMap(proof => proof?.peer ?? [])
  if (peers.length > 0) return peers
  throw new Fault(
    'net/unreachable',
    `none of the admitted edges answers: ${addresses.join(', ') || 'all have left'}`,
    {
      hint: admissionHint,
    },
  )
}

export function sealSecret(
  log: LogId,
  id: string,
  secret: Uint8Array,
  recipients: readonly PeerId[],
): Secret {
  const boxes = recipients.map(peer => {
    const box = sealBox(secret, publicKeyOf(peer), secretPurpose(log, id))
    return { peer, box: Buffer.from(box).toString('base64') }
  })
  return { id, boxes }
}

export interface SigningRequest {
  /** Only a zone-signing key has a secret here. Edges sign with no other key. */
  readonly keys: readonly (KeyUse & { readonly secret: Uint8Array | undefined })[]
  readonly otherKeys: readonly string[]
  /** Keys from an earlier key folder that the edges keep signing with (replace-keys.ts). */
  readonly inherited: readonly Secret[]
  readonly recipients: readonly PeerId[]
  readonly ttlS: number
  readonly lifetimeS: number
  readonly nowS: number
  /** The time from which the parent may have a DS record. */
  readonly dsFromS: number
  /** The data of the parent's DS records. */
  readonly parentDs: readonly string[]
  /** Asks the parent to remove its DS records. */
  readonly withdraws: boolean
  /** Whether the owner has asked for DNSSEC. */
  readonly isRequested: boolean
}

/** Signs the DNSKEY, CDS and CDNSKEY sets, and seals the keys that sign the zone. */
export function signingOf(log: LogId, request: SigningRequest): Signing {
  const { ttlS, recipients, inherited, isRequested } = request
  const own = request.keys.filter(({ isPublished }) => isPublished).map(({ key }) => dnskeyText(key))
  const keys = [...own, ...inherited.map(({ id }) => id)]
  const otherKeys = request.otherKeys.filter(text => !keys.includes(text))
  const signatures = signaturesOf(log, request, 'DNSKEY', [...keys, ...otherKeys])
  const secrets = request.keys.flatMap(({ key, signsZone, secret }) =>
    signsZone && secret !== undefined ? sealSecret(log, dnskeyText(key), secret, recipients) : [],
  )
  const forParent = parentRecordsOf(log, { ...request, otherKeys })
  return { ttlS, keys, otherKeys, signatures, secrets: [...secrets, ...inherited], isRequested, forParent }
}

function parentRecordsOf(log: LogId, request: SigningRequest): Signing['forParent'] {
  const { withdraws, inherited, otherKeys, parentDs, dsFromS: fromS } = request
  const wanted = request.keys.filter(({ isWanted }) => isWanted).map(({ key }) => dnskeyText(key))
  const keys = withdraws ? [deleteForm.key] : wanted
  const ds = withdraws ? [deleteForm.ds] : dsTexts(parseName(log.domain), wanted)
  // CDS records replace the whole DS set. The old key-signing key needs its record until caches have expired, and so
  // does another provider, whose CDS records would have to be the same (RFC 8901 §8).
  if (inherited.length > 0)
    return { ds: [...new Set([...ds, ...parentDs])].slice(0, 16), keys, signatures: [], fromS }
  if (otherKeys.length > 0) return { ds, keys, signatures: [], fromS }
  const signatures = [
    ...signaturesOf(log, request, 'CDS', ds),
    ...signaturesOf(log, request, 'CDNSKEY', keys),
  ]
  if (request.isRequested || parentDs.length > 0) return { ds, keys, signatures, fromS }
  return { ds, keys, signatures: [], heldSignatures: signatures, fromS }
}

/** A parent accepts only sets that a key of its DS records has signed (RFC 7344 §4.1). */
function signaturesOf(
  { domain }: LogId,
  { keys, ttlS, nowS, lifetimeS }: SigningRequest,
  type: 'DNSKEY' | 'CDS' | 'CDNSKEY',
  texts: readonly string[],
): string[] {
  const data = texts.map(text => dataOfEntry(type, { ttlS, data: text }))
  const set = { name: parseName(domain), type: types[type], ttlS, data }
  const validity = { inceptionAtS: nowS - defaultPlan.leadS, expirationAtS: nowS + lifetimeS }
  return keys
    .filter(({ signsKeys }) => signsKeys)
    .map(({ key }) => dataText(signSet(set, key, validity), types.RRSIG))
}

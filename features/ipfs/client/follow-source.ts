// Lets a site follow an ENS name, a DNSLink, an IPNS key, or the pins of a new pinning key.
//
// The edges fetch the present version first, and the name changes only if they could. So a source that they cannot use
// costs no gas, and the site stays online throughout.

import { randomBytes } from 'node:crypto'
import { callEdge } from '../../../base/io/edge-client.ts'
import { keepEncrypted } from '../../../client/encryption/keep-encrypted.ts'
import { registrationWaiter } from '../../../client/publish/await-registration.ts'
import { awaitEdges, hasReadChange } from '../../../client/publish/confirm-by-dns.ts'
import { type EdgeState, liveVersion } from '../../../client/publish/live-version.ts'
import { type OwnedName, ownName, pointName } from '../../../client/publish/point-name.ts'
import {
  openSession,
  type Session,
  type SessionOptions,
} from '../../../client/publish/publication-session.ts'
import { confirmLaterVersion, type UndoOptions } from '../../../client/publish/undo.ts'
import { signGrant } from '../../../client/publish/upload-missing-blocks.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { sourceContenthash, sourceRoot } from '../../../content/ipfs/content-path.ts'
import { networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import type { PinNote } from '../../../registry-contract/signed/pin-note.ts'
import { PinningKey, permitText, pinSource } from '../../../registry-contract/signed/pinning-key.ts'
import { followingApi } from '../../../services/content/api/following.ts'
import { awaitVersion } from './await-version.ts'

export interface FollowRequest extends SessionOptions, UndoOptions {
  /** Name without the suffix. */
  readonly name: string
}

export interface Followed {
  readonly source: string
  /** Null if a site with a pinning key has no version yet. */
  readonly root: string | null
  readonly transaction: string | undefined
  readonly edges: readonly EdgeState[]
}

/** The empty file stands for the later versions, which are not encrypted. */
const plainVersion = parseCid('bafkqaaa')

/** Faults: name/*, publish/*, chain/*, net/unreachable. */
export async function followSource(request: FollowRequest, source: string): Promise<Followed> {
  await using session = await openSession(request, request.name)
  return await follow(session, await own(session, request, source), source)
}

/** The present version becomes the first pin. Faults as those of `followSource`. */
export async function followPins(request: FollowRequest): Promise<Followed & { readonly token: string }> {
  const { name } = request
  const key = new PinningKey(randomBytes(32))
  const source = pinSource(key.key)
  await using session = await openSession(request, request.name)
  const owned = await own(session, request, source)
  const cid = await liveVersion(session.edges, name, owned.contenthash)
  const site = { network: networkIdOf(session.account.chain.addresses), name }
  const permit = (await session.account.wallet.sign(permitText(site, key.key))).toLowerCase()
  const note = key.signNote(site, { permit, at: Date.now(), pin: cid === undefined ? undefined : { cid } })
  return { ...(await follow(session, owned, source, note)), token: key.token(permit) }
}

async function own(session: Session, request: FollowRequest, source: string): Promise<OwnedName> {
  const { name, makePublic } = request
  const { account, edges, confirm, steps } = session
  const contenthash = sourceContenthash(source)
  await keepEncrypted(account.chain, edges, {
    name,
    version: plainVersion,
    makePublic,
    publisher: account.wallet.address,
  })
  const owned = await ownName(account, name, contenthash, confirm, steps)
  await confirmLaterVersion(request, account.chain, owned, contenthash)
  return owned
}

async function follow(session: Session, name: OwnedName, source: string, note?: PinNote): Promise<Followed> {
  const { account, monitor, steps } = session
  const authorization = await signGrant(account.wallet, name.label, sourceRoot(source))
  const call = { params: { name: name.label }, body: { source, note }, authorization }
  const edges = await steps.step('the edges have the current version', async () => {
    const whenRegistered = registrationWaiter(monitor, name.label)
    const preparing = monitor
      .live()
      .map(edge => whenRegistered(() => callEdge(edge, followingApi.prepare, call)))
    const results = await Promise.allSettled(preparing)
    if (results.every(({ status }) => status === 'rejected')) await Promise.all(preparing)
    return awaitVersion(session, name.label, source)
  })
  const { root } = edges.find(({ isCurrent }) => isCurrent)!
  if (root !== null) {
    await session.keepProtection(name, parseCid(root))
    await session.leavePartners(name.label, root)
  }
  const { transaction, ...pointed } = await steps.step(`${name.label} follows its source`, () =>
    pointName(account, name, sourceContenthash(source)),
  )
  const isPrivate = account.chain.addresses.builtIn !== undefined
  await awaitEdges(session, { name: name.label, what: source, isPrivate }, edge =>
    hasReadChange(edge, name.label, pointed),
  )
  return { source, root, transaction, edges }
}

// What the operations on the records of a domain share: the zone at the edges, and who signs.
//
// With a key file, an operation needs no wallet, and the chain only to check the signatures of a team.

import { Fault } from '../../base/fault.ts'
import { readTextFile } from '../../base/io/file.ts'
import { offerKey } from '../../base/io/key-proofs.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { requireDomain } from '../../registry-contract/io/wallet/domain-claim-transactions.ts'
import type { Wallet } from '../../registry-contract/io/wallet/wallet.ts'
import type { ClaimEntry } from '../../registry-contract/names/domain-claims.ts'
import type { LogId } from '../../resolver/changes/change.ts'
import { type Author, keyAuthor, keyStatement, type TsigIdentity } from '../../resolver/changes/change-key.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import { parseTsigKeys } from '../../resolver/transfer/tsig-key-file.ts'
import { listClaims } from '../edges/registry-from-edges.ts'
import { addressesOf, type Network } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { requireTrust } from '../trust/require-trust.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { heldClaim } from './held-claim.ts'
import { authorOf, readOwners, unclaimed } from './open-zone.ts'
import { RemoteZone } from './remote-zone.ts'

export interface DomainRequest extends SignedRequest {
  readonly domain: string
  /** A file of `inxt key dns add`, which signs in place of the wallet. */
  readonly keyFile?: string | undefined
  /** The number of edges that must store a change. The default is 2, or 1 with one edge. */
  readonly copies?: number | undefined
  readonly dryRun?: boolean | undefined
}

export interface DomainSession extends AsyncDisposable {
  readonly domain: string
  readonly owner: string
  readonly network: Network
  readonly zone: RemoteZone
  /** Set only if the request has a key file. */
  readonly key: TsigKey | undefined
  chain(): Promise<OpenChain>
  wallet(): Promise<Wallet>
  author(): Promise<Author>
  /** Lets the owner choose the trusted edges of a site that has none. Faults of `requireTrust`. */
  requireTrust(label: string, edges?: string): Promise<void>
  /** Returns the claim and the name of its site. Fault input/invalid after a release. */
  claim(): Promise<{ claim: ClaimEntry; label: string | undefined }>
}

/** Edges see a claim with the next block. */
const claimMs = 30_000

/**
 * With `names`, the log may have only what one change of these names needs. Faults: input/invalid without a claim,
 * config/*, chain/*, and those of `RemoteZone.open`.
 */
export async function openDomain(request: DomainRequest, names?: readonly string[]): Promise<DomainSession> {
  const domain = requireDomain(request.domain)
  const file = request.keyFile === undefined ? undefined : await readKeyFile(request.keyFile, domain)
  const { network } = request
  await using stack = new AsyncDisposableStack()
  let opened: Promise<OpenChain> | undefined
  let unlocked: Promise<Wallet> | undefined
  stack.defer(async () => (await opened?.catch(() => undefined))?.[Symbol.asyncDispose]())
  const chain = (): Promise<OpenChain> => (opened ??= openChainOf(request, network.edges))
  const wallet = async (): Promise<Wallet> => (unlocked ??= (await chain()).openWallet())
  const addresses = await addressesOf(network)
  let author: Author | undefined = file && keyAuthor(file.key.secret)
  if (author !== undefined && addresses.builtIn !== undefined) {
    const { sign } = author
    const keyId = `${author.by}:${file!.owner}:${domain}`
    offerKey(keyId, async text => `${await sign(text)}:${keyId}`)
  }
  const claims = file === undefined ? await listClaims(await chain(), domain) : undefined
  const claimant = async (): Promise<string> => {
    if (claims!.length === 0) throw unclaimed(domain)
    if (claims!.length === 1) return claims![0]!.claim.owner
    // Anybody can claim a domain, so the wallet decides between several claims.
    const { address } = await wallet()
    const held = await heldClaim(await chain(), claims!, address, network.edges)
    if (held === undefined) throw unclaimed(domain, address)
    return held.claim.owner
  }
  const owner = file?.owner ?? (await claimant())
  const id = { network: networkIdOf(addresses), domain, owner }
  const zone = await RemoteZone.open(id, network.edges, {
    claimMs: file === undefined ? claimMs : 0,
    copies: request.copies,
    onProgress: request.onProgress,
    part: names && { names, by: author?.by ?? 'owner', areEdgesOwn: isPrivateNetwork(addresses) },
    readOwners: async () => readOwners(await chain(), { name: domain, owner }),
  })
  const claim: DomainSession['claim'] = async () => {
    const found = (claims ?? (await listClaims(await chain(), domain))).find(one => one.claim.owner === owner)
    if (found === undefined) throw unclaimed(domain, owner)
    return found
  }
  const closing = stack.move()
  return {
    domain,
    owner,
    network,
    zone,
    key: file?.key,
    chain,
    wallet,
    author: async () => (author ??= await authorOf(await chain(), await wallet(), await claim())),
    async requireTrust(label, edges) {
      if (file === undefined && !request.dryRun)
        await requireTrust(await chain(), { ...request, edges }, label)
    },
    claim,
    [Symbol.asyncDispose]: () => closing.disposeAsync(),
  }
}

/** Returns a file that BIND and `nsupdate` read too. The comment tells commands whose domain it is. */
export function keyFileText({ domain, owner }: LogId, tsig: TsigIdentity, secret: Uint8Array): string {
  return `# inxt: ${domain} of ${owner}\n${keyStatement(tsig.name, secret, tsig.algorithm)}`
}

/** Reads a key in BIND's format, from any provider. Faults: config/unreadable, config/invalid. */
export async function readTsigFile(file: string): Promise<TsigKey> {
  const keys = parseTsigKeys(await readTextFile(file), file)
  if (keys.length === 1) return keys[0]!
  throw new Fault('config/invalid', `${file} has ${keys.length} keys`, {
    hint: 'Put the one to use into a file of its own.',
  })
}

/** Faults: config/unreadable, config/invalid. */
export async function readKeyFile(file: string, domain: string): Promise<{ key: TsigKey; owner: string }> {
  const text = await readTextFile(file)
  const [key] = parseTsigKeys(text, file)
  const [, own, owner] = /^# inxt: (\S+) of (0x[0-9a-f]{40})/m.exec(text) ?? []
  if (own === domain) return { key: key!, owner: owner! }
  throw new Fault('config/invalid', `${file} is ${own ? `a key of ${own}` : 'not a key of inxt'}`, {
    hint: `Create one with: inxt key dns add ${domain} NAME`,
  })
}

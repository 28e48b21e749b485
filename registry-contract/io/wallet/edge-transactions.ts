// Operations of a wallet on the entry of an edge in the EdgeRegistry: register, update, leave.
//
// An edge registers itself at every start, so `registerEdge` reads the entry first: it creates a missing one and
// updates an existing one. The stake is only raised if it is below the wanted one, and never after it was taken: its
// keys may be in other hands. The wallet is the owner of the
// entry, or, with `owner`, the operator key on the server: then it can update the endpoint and nothing else.

import { Interface } from 'ethers/abi'
import { toHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { realClock } from '../../../base/io/clock.ts'
import { parseIpv4 } from '../../../base/ip-address.ts'
import { type Addresses, requireCurrentFormat } from '../../deployment/contract-addresses.ts'
import { edgeCalls, firstEdgeCalls, memberCalls } from '../../deployment/contract-functions.ts'
import { ipv6Hex } from '../../names/edge-address.ts'
import { ownerClaimBytes } from '../../names/edge-owner.ts'
import { createViewCaller } from '../contract-call.ts'
import { type Call, zeroAddress } from './contract-reader.ts'
import { requireHex } from './encode-name-calls.ts'
import { createPayment } from './pay-with-permit.ts'
import type { Receipt, Wallet } from './wallet.ts'

export interface EdgeTransactionsOptions {
  readonly wallet: Wallet
  readonly addresses: Addresses
  /** Owner of the entry; the wallet by default. */
  readonly owner?: string | undefined
}

/** Address and ports of an edge. Ports are positive, except that `httpsPort` is 0 without HTTPS. */
export interface EdgeAddress {
  /** Ed25519 public key, as 0x and 64 hexadecimal digits. */
  readonly peerKey: string
  /** Dotted IPv4 address. */
  readonly address: string
  /** Empty if the edge has none. */
  readonly ipv6?: string
  readonly dnsPort: number
  readonly httpPort: number
  readonly httpsPort?: number
  readonly overlayPort: number
}

/** The edge's attestation of its owner, which the contract passes on (names/edge-owner.ts). */
export interface OwnerProof {
  /** In seconds since the epoch. */
  readonly signedAt: number
  /** By the edge's Ed25519 key, in hexadecimal with 0x. */
  readonly signature: string
}

export type SignByEdge = (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>

export interface EdgeState {
  /** In lower case; undefined if there is no entry. */
  readonly owner: string | undefined
  /** In INXT wei. */
  readonly stake: bigint
  /** In ms since the epoch; 0 if the edge has not left. */
  readonly withdrawableAt: number
}

export type EdgeTransactions = ReturnType<typeof createEdgeTransactions>

const present = new Interface(edgeCalls)
const first = new Interface(firstEdgeCalls)

function ipv4Bytes(address: string): string {
  const bytes = parseIpv4(address)
  if (bytes === undefined)
    throw new Fault('input/invalid', `${JSON.stringify(address)} is not an IPv4 address.`)
  return `0x${toHex(bytes)}`
}

function requirePort(port: number): number {
  if (Number.isInteger(port) && port >= 0 && port <= 65_535) return port
  throw new Fault('input/invalid', `${port} is not a port.`)
}

function requireKey(peerKey: string): string {
  return requireHex(peerKey, 'a peer key of 32 bytes', 32, 32)
}

function ipv6Bytes(ipv6: string): string {
  const hex = ipv6Hex(ipv6 === '' ? '::' : ipv6)
  if (hex === undefined) throw new Fault('input/invalid', `${JSON.stringify(ipv6)} is not an IPv6 address.`)
  return hex
}

/** The struct `Endpoint` of EdgeRegistry.sol. */
function endpointOf(edge: EdgeAddress): unknown[] {
  const ports = [edge.dnsPort, edge.httpPort, edge.httpsPort ?? 0, edge.overlayPort].map(requirePort)
  return [ipv4Bytes(edge.address), ipv6Bytes(edge.ipv6 ?? ''), ...ports]
}

/** The signature of `owner` by the edge's key, at this second. */
export async function signOwner(
  { chainId, contracts }: { chainId: number; contracts: { EdgeRegistry: { address: string } } },
  owner: string,
  signedAt: number,
  sign: SignByEdge,
): Promise<OwnerProof> {
  const registry = contracts.EdgeRegistry.address
  const signature = await sign(ownerClaimBytes({ chainId, registry, owner, signedAt }))
  return { signedAt, signature: `0x${toHex(signature)}` }
}

/** Registers the edge of a member of a private network. `members` is the address of that contract. */
export function memberEdgeCall(members: string, edge: EdgeAddress, proof: OwnerProof): Call {
  const values = [requireKey(edge.peerKey), endpointOf(edge), [proof.signedAt, proof.signature]]
  return { to: members, data: new Interface(memberCalls).encodeFunctionData('registerEdge', values) }
}

/**
 * Replaces the key on the server, for an entry of the wallet; undefined if it is this key already. Not in the first
 * deployment.
 */
export async function operatorKeyCall(
  { wallet, addresses }: EdgeTransactionsOptions,
  peerKey: string,
  operatorKey: string,
): Promise<Call | undefined> {
  const to = addresses.contracts.EdgeRegistry.address
  const [{ payout, operatorKey: current }] = await createViewCaller(wallet)(
    to,
    present,
    'edge',
    requireKey(peerKey),
    wallet.address,
  )
  if (String(current).toLowerCase() === operatorKey.toLowerCase()) return undefined
  return { to, data: present.encodeFunctionData('setKeys', [peerKey, operatorKey, payout]) }
}

/** A stake that was taken would be taken again. */
function requireStake({ stake }: EdgeState): void {
  if (stake > 0n) return
  throw new Fault('wallet/refused', 'The stake of this edge was slashed, so it is not paid again.', {
    hint: 'Somebody else may have its keys. Find the cause, then start an edge in a new folder.',
  })
}

/** Returns functions that throw `chain/reverted`, `chain/unreachable`, `chain/mismatch` and `input/invalid`. */
export function createEdgeTransactions({
  wallet,
  addresses,
  owner = addresses.builtIn?.members ?? wallet.address,
}: EdgeTransactionsOptions) {
  // Edges of the first deployment must renew their entries to be served, and get their stakes back.
  const isFirst = addresses.format === 1
  const registry = isFirst ? first : present
  const to = addresses.contracts.EdgeRegistry.address
  const callView = createViewCaller(wallet)
  const payment = createPayment({ wallet, token: addresses.contracts.InxtToken.address })
  const spender = { address: to, calls: registry }
  const encode = (name: string, ...values: unknown[]): string => registry.encodeFunctionData(name, values)
  const callFor = (name: string, peerKey: string): Call => ({ to, data: encode(name, requireKey(peerKey)) })

  const edgeState = async (peerKey: string): Promise<EdgeState> => {
    const key = requireKey(peerKey)
    const [edge] = await callView(to, registry, 'edge', ...(isFirst ? [key] : [key, owner]))
    const holder = isFirst ? String(edge.owner).toLowerCase() : edge.entry > 0n ? owner : zeroAddress
    return {
      owner: holder === zeroAddress ? undefined : holder,
      stake: BigInt(edge.stake),
      withdrawableAt: Number(edge.withdrawableAt) * 1000,
    }
  }
  /** Returns INXT wei. */
  const stakeMin = async (): Promise<bigint> => {
    const [least] = await callView(to, registry, 'stakeMin')
    return BigInt(least)
  }
  const wantedStake = async (stake: bigint): Promise<bigint> => {
    const least = await stakeMin()
    return stake > least ? stake : least
  }
  const update = (edge: EdgeAddress): Promise<Receipt> => {
    const key = requireKey(edge.peerKey)
    const endpoint = endpointOf(edge)
    const data = isFirst
      ? encode('update', key, wallet.address, endpoint)
      : encode('setEndpoint', key, owner, endpoint)
    return wallet.send({ to, data })
  }
  /** Creates an entry for a server that has a key of its own. */
  const registerFor = async (edge: EdgeAddress, operatorKey: string, proof: OwnerProof, stake = 0n) => {
    requireCurrentFormat(addresses, 'new edges')
    const wanted = await wantedStake(stake)
    const words = [requireKey(edge.peerKey), operatorKey, wallet.address, endpointOf(edge)]
    const call = encode('register', ...words, wanted, [proof.signedAt, proof.signature])
    return payment.pay(spender, [call], async () => wanted, `register ${JSON.stringify(edge)} for ${owner}`)
  }

  return {
    address: wallet.address,
    edgeState,
    stakeMin,
    registerFor,
    /** Sets the endpoint, which also renews the entry. Unlike `registerEdge`, it never adds stake. */
    update,
    /** Creates or updates the entry, with at least `stake` INXT wei (the default is the minimum of the contract). */
    async registerEdge(edge: EdgeAddress, sign: SignByEdge, stake = 0n): Promise<Receipt> {
      const [wanted, state] = await Promise.all([wantedStake(stake), edgeState(edge.peerKey)])
      if (owner !== wallet.address) {
        if (state.owner !== undefined) return update(edge)
        if (addresses.builtIn !== undefined) {
          const proof = await signOwner(addresses, owner, Math.floor(realClock.now() / 1000), sign)
          return wallet.send(memberEdgeCall(owner, edge, proof))
        }
        throw new Fault('input/invalid', `${owner} has not registered this edge.`, {
          hint: `Run \`inxt edge authorize ${owner}\` here, and \`inxt edge register\` with the owner's wallet.`,
        })
      }
      if (state.owner !== wallet.address) {
        const signedAt = Math.max(await wallet.now(), Math.floor(realClock.now() / 1000))
        return registerFor(edge, wallet.address, await signOwner(addresses, owner, signedAt, sign), stake)
      }
      requireStake(state)
      if (state.withdrawableAt !== 0)
        throw new Fault('chain/edge-left', 'this edge has left the registry', {
          hint: 'Stop the edge, or run `inxt edge leave --undo` and restart it.',
        })
      const missing = wanted - state.stake
      const more = encode('addStake', edge.peerKey, missing > 0n ? missing : 0n)
      if (missing > 0n) await payment.pay(spender, [more], async () => missing)
      return update(edge)
    },
    calls: {
      /** Removes the edge from the list; the stake can be withdrawn after the unbonding term. */
      unbond: (peerKey: string) => callFor('unbond', peerKey),
      withdraw: (peerKey: string) => callFor('withdraw', peerKey),
      /** Puts the edge back on the list. */
      rebond(peerKey: string): Call {
        requireCurrentFormat(addresses, 'returns of edges')
        return callFor('rebond', peerKey)
      },
    },
  }
}

// The calls of the contract Members: invitations, joining, and removal.

import { randomBytes } from 'node:crypto'
import { keccak_256 } from '@noble/hashes/sha3.js'
import { AbiCoder, Interface } from 'ethers/abi'
import { fromHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { onFirstUse } from '../../../base/memoize.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Addresses } from '../../deployment/contract-addresses.ts'
import { memberCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../../io/contract-call.ts'
import { type Call, type Reader, revertOf } from '../../io/wallet/contract-reader.ts'
import type { Receipt, Wallet } from '../../io/wallet/wallet.ts'
import { addressOfKey } from '../../signed/account-address.ts'
import { signHash } from '../../signed/signed-text.ts'
import { type Invitation, invitationKey, type Role, roles, secretBytes } from '../invitation.ts'
import { staleKeySuffix } from '../team-calls.ts'

export interface Member {
  readonly account: string
  readonly role: Role
  readonly name: string
  /** Undefined until the member has registered an edge. */
  readonly peerKey: string | undefined
}

export interface OpenInvitation {
  /** Address of the invitation's key. */
  readonly key: string
  readonly role: Role
  /** In ms since the epoch. */
  readonly expiresAt: number
  readonly usesLeft: number
}

export interface NewInvitation extends OpenInvitation {
  readonly secret: Uint8Array
}

const calls = onFirstUse(() => new Interface(memberCalls))

export function invitationAddress(invitation: Pick<Invitation, 'secret'>): string {
  return addressOfKey(invitationKey(invitation))
}

export function newInvitation(role: Role, hours: number, usesLeft: number): NewInvitation {
  const secret = randomBytes(secretBytes)
  const expiresAt = 1000 * (Math.floor(Date.now() / 1000) + Math.round(3600 * hours))
  return { secret, key: invitationAddress({ secret }), role, expiresAt, usesLeft }
}

export function inviteCall(members: string, { key, role, expiresAt, usesLeft }: OpenInvitation): Call {
  const values = [[key, roles.indexOf(role), expiresAt / 1000, usesLeft]]
  return { to: members, data: calls().encodeFunctionData('invite', values) }
}

/** Methods throw Faults of the chain. Those that send throw access/denied with the reason of the contract. */
export class Members {
  readonly #addresses: Addresses
  readonly #contract: string
  readonly #reader: Reader

  /** Throws Fault input/invalid for an open network. */
  constructor(reader: Reader, addresses: Addresses) {
    if (addresses.builtIn === undefined) {
      throw new Fault('input/invalid', `${addresses.suffix} is an open network, which has no members`, {
        hint: 'This command is for networks of `inxt network create`.',
      })
    }
    this.#addresses = addresses
    this.#contract = addresses.builtIn.members
    this.#reader = reader
  }

  async list(): Promise<Member[]> {
    return (await this.#view('members')).map(({ account, role, name, peerKey }) => ({
      account: `${account}`.toLowerCase(),
      role: roles[Number(role)] as Role,
      name: printableText(`${name}`),
      peerKey: BigInt(`${peerKey}`) === 0n ? undefined : `${peerKey}`,
    }))
  }

  async invitations(): Promise<OpenInvitation[]> {
    const all = (await this.#view('invitations')).map(({ key, role, expiresAt, usesLeft }) => ({
      key: `${key}`.toLowerCase(),
      role: roles[Number(role)] as Role,
      expiresAt: 1000 * Number(expiresAt),
      usesLeft: Number(usesLeft),
    }))
    return all.filter(({ expiresAt }) => expiresAt > Date.now())
  }

  invite(wallet: Wallet, invitation: OpenInvitation): Promise<Receipt> {
    return send(wallet, inviteCall(this.#contract, invitation))
  }

  revoke(wallet: Wallet, key: string): Promise<Receipt> {
    return send(wallet, this.#call('revoke', key))
  }

  /** A new edge replaces the one with the peer key `staleKey` (replace-stale-registration.ts). */
  join(
    wallet: Wallet,
    invitation: Pick<Invitation, 'secret'>,
    role: Role,
    name: string,
    staleKey?: string,
  ): Promise<Receipt> {
    const values = [this.#addresses.chainId, wallet.address, roles.indexOf(role), name]
    const encoded = AbiCoder.defaultAbiCoder().encode(['uint256', 'address', 'uint8', 'string'], values)
    const signature = signHash(invitationKey(invitation), keccak_256(fromHex(encoded)!))
    const hint = 'Ask for a new one: `inxt network invite` creates it.'
    const { to, data } = this.#call('join', roles.indexOf(role), name, signature)
    return send(
      wallet,
      { to: to!, data: staleKey === undefined ? data : data + staleKeySuffix(staleKey) },
      hint,
    )
  }

  remove(wallet: Wallet, account: string): Promise<Receipt> {
    return send(wallet, this.#call('remove', account))
  }

  #call(name: string, ...values: unknown[]): Call {
    return { to: this.#contract, data: calls().encodeFunctionData(name, values) }
  }

  async #view(name: string): Promise<Record<string, unknown>[]> {
    return [...(await createViewCaller(this.#reader)(this.#contract, calls(), name))[0]]
  }
}

function send(
  wallet: Wallet,
  call: Call,
  hint = '`inxt network members` lists the members.',
): Promise<Receipt> {
  return wallet.send(call).catch(error => {
    const reason = revertOf(error)?.values['message']
    if (reason === undefined) throw error
    throw new Fault('access/denied', reason, { meaning: 'Nothing was changed.', hint })
  })
}

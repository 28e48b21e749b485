// Changes of a name that are one transaction each.

import { fromHex } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { type Addresses, requireCurrentFormat } from '../../deployment/contract-addresses.ts'
import { childNode, requireLabel } from '../../names/label.ts'
import { createViewCaller } from '../contract-call.ts'
import { readName, registryInterface } from '../read-name.ts'
import type { Call } from './contract-reader.ts'
import { approvalCall, type Payment, type Spender } from './pay-with-permit.ts'
import type { Attempt, Wallet } from './wallet.ts'

export type NameCalls = ReturnType<typeof createNameCalls>

/** TERM_MAX of NameRegistry.sol, in years, and HASH_LENGTH_MAX of NameRecords.sol. */
const yearsMax = 10
const hashBytesMax = 128

/** Checks a person's input. Throws `input/invalid` unless it is hexadecimal text of so many bytes. */
export function requireHex(text: string, what: string, bytesMin: number, bytesMax: number): string {
  const bytes = text.startsWith('0x') ? fromHex(text) : undefined
  if (bytes && bytes.length >= bytesMin && bytes.length <= bytesMax) return text.toLowerCase()
  throw new Fault('input/invalid', `${JSON.stringify(text.slice(0, 80))} is not ${what}.`)
}

export function requireHash(text: string, what: string): string {
  return requireHex(text, what, 0, hashBytesMax)
}

export function requireYears(years: number): number {
  if (Number.isInteger(years) && years >= 1 && years <= yearsMax) return years
  throw new Fault('input/invalid', `A name is registered for 1 to ${yearsMax} years, not ${years}.`)
}

/** The chain accepts a renewal twice, and its call contains a new permit each time. */
export function renewalAttempt({ to }: Call, label: string, years: number): Attempt {
  return { purpose: `${to} renew ${label} for ${years} years`, isPayment: true }
}

/** Builds calls that are ready to be estimated and sent. Faults: name/invalid, input/invalid. */
export function createNameCalls(wallet: Wallet, addresses: Addresses, payment: Payment, registrar: Spender) {
  const callView = createViewCaller(wallet)
  const node = (label: string): string => childNode(addresses.suffixNode, requireLabel(label))
  const registry = registryInterface(addresses)
  const toRegistry = (name: string, ...values: unknown[]): Call => {
    return { to: addresses.contracts.NameRegistry.address, data: registry.encodeFunctionData(name, values) }
  }
  const renewal = async (label: string, years: number): Promise<{ data: string; rent: bigint }> => {
    const words: unknown[] = [requireLabel(label), requireYears(years)]
    if (addresses.format !== 1) words.push((await readName(wallet, addresses, label)).owner)
    const [rent] = await callView(registrar.address, registrar.calls, 'price', label, years)
    return { data: registrar.calls.encodeFunctionData('renew', words), rent }
  }
  return {
    /** The wallet pays, and the name may belong to somebody else. Also throws `wallet/empty`. */
    async renew(label: string, years: number): Promise<Call> {
      const { data, rent } = await renewal(label, years)
      return { to: registrar.address, data: await payment.paying(registrar, [data], rent) }
    },
    /** Returns an approval of the rent and the renewal, for an account that cannot sign a permit. */
    async approveAndRenew(label: string, years: number): Promise<Call[]> {
      const { data, rent } = await renewal(label, years)
      return [
        approvalCall(addresses.contracts.InxtToken.address, registrar.address, rent),
        { to: registrar.address, data },
      ]
    },
    /** The chain rejects a receiver that is a contract without support for ERC-721 tokens. `from` may be a team. */
    async transfer(label: string, to: string, from = wallet.address): Promise<Call> {
      requireCurrentFormat(addresses, 'transfers of names')
      return toRegistry('safeTransferFrom', from, requireHex(to, 'an address', 20, 20), node(label))
    },
    /** The hash follows EIP-1577 and has at most 128 bytes in hexadecimal. `0x` removes the content. */
    setContenthash: async (label: string, hash: string) =>
      toRegistry('setContenthash', node(label), requireHash(hash, 'a content hash')),
    setZonehash: async (label: string, hash: string) =>
      toRegistry('setZonehash', node(label), requireHash(hash, 'a zone hash')),
    /** The delegate may set the content. The zero address removes it. */
    async setDelegate(label: string, delegate: string): Promise<Call> {
      requireCurrentFormat(addresses, 'deploy keys')
      return toRegistry('setContentDelegate', node(label), requireHex(delegate, 'an address', 20, 20))
    },
    async setZoneDelegate(label: string, delegate: string): Promise<Call> {
      requireCurrentFormat(addresses, 'deploy keys')
      return toRegistry('setZoneDelegate', node(label), requireHex(delegate, 'an address', 20, 20))
    },
  }
}

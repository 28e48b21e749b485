// Addresses of the contracts of one chain: what an edge needs to follow them, and a wallet to use them.
//
// The deployment writes one file for each chain. It contains the hash of the code at each address, because a chain may
// have been started again, or be another one. Deployed contracts cannot change, so the file also says which kind they
// are. Edges serve the names of every kind, and owners can withdraw their money (docs/design/registry.md).

import { Fault } from '../../base/fault.ts'
import { isPrivateNetwork } from './known-chains.ts'
import type { Created } from './plan-deployment.ts'

/** In creation order. */
export const contractNames = [
  'InxtToken',
  'TokenSale',
  'Treasury',
  'NameRegistry',
  'NameResolver',
  'NameRegistrar',
  'DomainClaims',
  'EdgeRegistry',
  'SlashPolicy',
  'PaymentAccounts',
  'EdgePayments',
  'TeamRegistry',
] as const

export type ContractName = (typeof contractNames)[number]

/** Contracts that not every deployment has. */
type OptionalName = 'TokenSale' | 'Treasury' | 'NameResolver' | 'TeamRegistry' | PaymentName

/** Both or none: a network may have no payments for edges. */
const paymentNames = ['PaymentAccounts', 'EdgePayments'] as const
type PaymentName = (typeof paymentNames)[number]

export interface Addresses {
  /** 1 for the first deployment, whose file has none. Its contracts have other functions and events. */
  readonly format: 1 | 2
  /** Absent if EdgePayments takes vouchers, which no edge can make. */
  readonly paymentFormat?: 2
  /** Address of a replaced EdgePayments that took vouchers. Its charges stay in the logs of the accounts. */
  readonly voucherContract?: string
  readonly chainId: number
  /** Parent domain of all names: `inxt`, or a domain of several labels. */
  readonly suffix: string
  /** Namehash of the suffix (EIP-137). */
  readonly suffixNode: string
  readonly contracts: Readonly<Record<Exclude<ContractName, OptionalName>, Created>> &
    Readonly<Partial<Record<OptionalName, Created>>>
  /** No earlier block has an event of the contracts. */
  readonly deployedAtBlock: number
  /** Only in a private network. */
  readonly builtIn?: BuiltInChain
}

export interface BuiltInChain {
  /** Hash of block 0. */
  readonly genesis: string
  /** Address of the Members contract. */
  readonly members: string
}

const hash = /^0x[0-9a-f]{64}$/
const createdForm = {
  address: /^0x[0-9a-f]{40}$/,
  codeHash: hash,
  creationHash: /^[0-9a-f]{64}$/,
  blockNumber: 'number',
} as const satisfies Record<keyof Created, RegExp | 'number'>

/** The name of the first invalid field. */
function invalidField(value: unknown, form: Readonly<Record<string, RegExp | 'number'>>): string | undefined {
  const fields = (typeof value === 'object' && value !== null ? value : {}) as Record<string, unknown>
  return Object.entries(form).find(([name, rule]) => {
    const field = fields[name]
    if (rule === 'number') return !Number.isSafeInteger(field) || (field as number) < 0
    return typeof field !== 'string' || !rule.test(field)
  })?.[0]
}

function fitsChain(addresses: Addresses): boolean {
  if (!isPrivateNetwork(addresses)) return addresses.builtIn === undefined
  return invalidField(addresses.builtIn, { genesis: hash, members: createdForm.address }) === undefined
}

/** The contracts whose entries are valid. */
export function parseCreated(value: unknown): Map<ContractName, Created> {
  const records = (typeof value === 'object' && value !== null ? value : {}) as Record<string, unknown>
  const valid = contractNames.filter(name => invalidField(records[name], createdForm) === undefined)
  return new Map(valid.map(name => [name, records[name] as Created]))
}

/** Fault `state/broken` with the name of the field that is missing or invalid. */
export function parseAddresses(value: unknown, file: string): Addresses {
  const form = {
    chainId: 'number',
    suffix: /^(?=.{1,180}$)[a-z0-9-]{1,63}(\.[a-z0-9-]{1,63})*$/,
    suffixNode: hash,
    deployedAtBlock: 'number',
  } as const
  const { contracts: listed, format = 1, voucherContract } = (value ?? {}) as Partial<Addresses>
  const contracts = parseCreated(listed)
  const optional: ContractName[] = ['TokenSale', 'TeamRegistry', ...paymentNames]
  if (format === 1) optional.push('Treasury', 'NameResolver')
  const isMissing = (name: ContractName): boolean =>
    !contracts.has(name) && !(optional.includes(name) && listed?.[name] === undefined)
  const missing =
    invalidField(value, form) ??
    (format === 1 || format === 2 ? undefined : 'format') ??
    contractNames.find(isMissing) ??
    (voucherContract === undefined || createdForm.address.test(voucherContract)
      ? undefined
      : 'voucherContract') ??
    (fitsChain(value as Addresses) ? undefined : 'builtIn')
  if (missing === undefined) return { ...(value as Addresses), format }
  throw new Fault('state/broken', `${file} has no valid ${missing}.`, {
    hint: 'Get the file from the operator of the network again, or restore it from a backup.',
  })
}

/** The refusal of an operation that the deployed contracts do not support. `what` is a plural noun. */
export function outdatedContracts(what: string): Fault {
  return new Fault('input/invalid', `the contracts of this network are too old for ${what}`, {
    meaning: 'Edges serve its names. Owners can renew them, and withdraw their deposits and stakes.',
    hint: 'See "Outdated contracts" in docs/reference/contracts.md.',
  })
}

/** Fault input/invalid in the first deployment. */
export function requireCurrentFormat({ format }: Pick<Addresses, 'format'>, what: string): void {
  if (format === 1) throw outdatedContracts(what)
}

/** Names a network in signed texts, because a wallet may own the same name in several networks. */
export function networkIdOf({ chainId, contracts }: Pick<Addresses, 'chainId' | 'contracts'>): string {
  return `${chainId}:${contracts.NameRegistry.address.toLowerCase()}`
}

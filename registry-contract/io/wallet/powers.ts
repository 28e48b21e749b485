// Who may decide what in the permanent contracts (Powers.sol), and payments from the treasury.

import { decodeBytes32String, encodeBytes32String, Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses, ContractName } from '../../deployment/contract-addresses.ts'
import { powerCalls, treasuryCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../contract-call.ts'
import type { Rpc } from '../json-rpc.ts'
import { logsSince } from '../name-history.ts'
import type { Call, Reader } from './contract-reader.ts'

const calls = new Interface([...powerCalls, ...treasuryCalls])
const events = new Interface([
  'event PowerChanged(bytes32 indexed power, address indexed holder, uint64 startsAt, uint64 endsAt, uint64 sequence)',
  'event PowerLocked(bytes32 indexed power, uint64 sequence)',
])

/** The powers of each contract beside `governor`. */
const powersOf = {
  NameRegistry: 'registrar',
  EdgeRegistry: 'slasher',
  PaymentAccounts: 'collector',
  Treasury: 'spender',
} as const satisfies Partial<Record<ContractName, string>>

export interface Grant {
  readonly contract: ContractName
  readonly power: string
  /** In lower case. */
  readonly holder: string
  /** In seconds since the epoch. */
  readonly startsAt: number
  /** 0 if the grant never expires. */
  readonly endsAt: number
  /** Nobody can change who holds this power. */
  readonly isLocked: boolean
}

/** Grants that are not over at `now`, in seconds. Faults of `logsSince`. */
export async function grantsOn(
  rpc: Rpc,
  { contracts, deployedAtBlock }: Addresses,
  now: number,
): Promise<Grant[]> {
  const names = new Map(
    (Object.keys(powersOf) as (keyof typeof powersOf)[]).flatMap(name =>
      contracts[name] === undefined ? [] : [[contracts[name].address, name] as const],
    ),
  )
  const topics = [['PowerChanged', 'PowerLocked'].map(name => events.getEvent(name)!.topicHash)]
  const filter = { address: [...names.keys()], topics }
  const grants = new Map<string, Grant>()
  const locked = new Set<string>()
  for (const log of await logsSince(rpc, filter, deployedAtBlock)) {
    const { name, args } = events.parseLog({ topics: [...log.topics], data: log.data })!
    const contract = names.get(log.address)!
    const power = decodeBytes32String(args.power)
    if (name === 'PowerLocked') {
      locked.add(`${contract} ${power}`)
      continue
    }
    const holder = String(args.holder).toLowerCase()
    const [startsAt, endsAt] = [Number(args.startsAt), Number(args.endsAt)]
    grants.set(`${contract} ${power} ${holder}`, {
      contract,
      power,
      holder,
      startsAt,
      endsAt,
      isLocked: false,
    })
  }
  return [...grants.values()]
    .filter(({ startsAt, endsAt }) => startsAt !== 0 && (endsAt === 0 || endsAt > now))
    .map(grant => ({ ...grant, isLocked: locked.has(`${grant.contract} ${grant.power}`) }))
}

/** Faults: `chain/*`. */
export async function holdsPower(
  reader: Pick<Reader, 'read'>,
  contract: string,
  power: string,
  holder: string,
): Promise<boolean> {
  const [holds] = await createViewCaller(reader)(contract, calls, 'holds', encodeBytes32String(power), holder)
  return holds
}

/** Finds the contract by the name of a power; `governor` needs the contract's own. Fault `input/invalid`. */
export function contractOf(power: string, named?: string): keyof typeof powersOf {
  const all = Object.entries(powersOf) as [keyof typeof powersOf, string][]
  const found = all.find(([name, own]) =>
    named === undefined ? own === power : name.toLowerCase() === named.toLowerCase(),
  )
  if (found !== undefined && [found[1], 'governor'].includes(power)) return found[0]
  const known = all.map(([name, own]) => `${own} (${name})`).join(', ')
  throw new Fault(
    'input/invalid',
    `There is no power ${JSON.stringify(power)}${named ? ` of ${named}` : ''}.`,
    {
      hint: `Use one of ${known}, or governor with --contract.`,
    },
  )
}

/** `holder` is not used to lock. */
export function powerCall(
  to: string,
  change: 'grant' | 'revoke' | 'lock',
  power: string,
  holder: string,
): Call {
  const values = change === 'lock' ? [encodeBytes32String(power)] : [encodeBytes32String(power), holder]
  return { to, data: calls.encodeFunctionData(change, values) }
}

export function treasuryCall(treasury: string, token: string, to: string, wei: bigint): Call {
  return { to: treasury, data: calls.encodeFunctionData('pay', [token, to, wei]) }
}

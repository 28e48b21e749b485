// Who may decide what in the permanent contracts (Powers.sol), and payments from the treasury.

import { decodeBytes32String, encodeBytes32String, Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import type { Addresses, ContractName } from '../../deployment/contract-addresses.ts'
import { powerCalls, treasuryCalls } from '../../deployment/contract-functions.ts'
import { createViewCaller } from '../contract-call.ts'
import { archiveHint, logsBetween, newestLogs, noLogs } from '../contract-logs.ts'
import type { Rpc } from '../json-rpc.ts'
import { type Call, createReader, type Reader } from './contract-reader.ts'

const calls = new Interface([...powerCalls, ...treasuryCalls])
const events = new Interface([
  'event PowerChanged(bytes32 indexed power, address indexed holder, uint64 startsAt, uint64 endsAt, uint64 sequence)',
  'event PowerLocked(bytes32 indexed power, uint64 sequence)',
  'function powerSequence() view returns (uint64)',
  'function grants(bytes32 power, address holder) view returns (uint64 startsAt, uint64 endsAt)',
  'function isLocked(bytes32 power) view returns (bool)',
])

/** The powers of each contract beside `governor`. */
const powersOf = {
  NameRegistry: 'registrar',
  EdgeRegistry: 'slasher',
  PaymentAccounts: 'collector',
  Treasury: 'spender',
} as const satisfies Partial<Record<ContractName, string>>

/** The contracts to which a deployment gives these powers. */
const usualHolders: Partial<Record<ContractName, ContractName>> = {
  NameRegistry: 'NameRegistrar',
  EdgeRegistry: 'SlashPolicy',
  PaymentAccounts: 'EdgePayments',
}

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

/** For the newest blocks, and as many for those of the deployment. */
const requestsMax = 4
/** The deployment hands its powers over within this many blocks after its last contract. */
const handOverBlocks = 200

/**
 * Grants that are not over at `now`, in seconds. No edge lists them, so events name the holders, and the contracts tell
 * their grants. `onWarning` is called if holders may be missing. Faults of the chain.
 */
export async function grantsOn(
  rpc: Rpc,
  addresses: Addresses,
  now: number,
  onWarning?: (text: string) => void,
): Promise<Grant[]> {
  const { chainId, contracts, deployedAtBlock, format } = addresses
  const names = (Object.keys(powersOf) as (keyof typeof powersOf)[]).filter(
    name => contracts[name] && format !== 1,
  )
  if (names.length === 0) return []
  const topics = [['PowerChanged', 'PowerLocked'].map(name => events.getEvent(name)!.topicHash)]
  const filter = { address: names.map(name => contracts[name]!.address), topics }
  const newest = await newestLogs(rpc, filter, deployedAtBlock, requestsMax)
  const lastCreated = Math.max(...names.map(name => contracts[name]!.blockNumber))
  const oldest = newest.isComplete
    ? []
    : await logsBetween(rpc, filter, deployedAtBlock, lastCreated + handOverBlocks, requestsMax).catch(noLogs)
  const callView = createViewCaller(createReader({ rpc, chainId }))
  const grants: Grant[] = []
  let missing = 0
  for (const contract of names) {
    const { address } = contracts[contract]!
    const view = (name: string, ...values: unknown[]) => callView(address, events, name, ...values)
    const logs = [...oldest, ...newest.logs].filter(log => log.address === address)
    const changes = logs.map(({ topics, data }) => events.parseLog({ topics: [...topics], data })!.args)
    missing += Math.max(
      0,
      Number((await view('powerSequence'))[0]) - new Set(changes.map(one => one.sequence)).size,
    )
    const named = changes.flatMap(({ power, holder }) =>
      holder ? { power: decodeBytes32String(power), holder: `${holder}`.toLowerCase() } : [],
    )
    const usual = usualHolders[contract] && contracts[usualHolders[contract]]
    if (usual) named.push({ power: powersOf[contract], holder: usual.address })
    for (const { power, holder } of new Map(named.map(one => [one.power + one.holder, one])).values()) {
      const [startsAt, endsAt] = (await view('grants', encodeBytes32String(power), holder)).map(Number)
      if (!startsAt || (endsAt && endsAt <= now)) continue
      const [isLocked] = await view('isLocked', encodeBytes32String(power))
      grants.push({ contract, power, holder, startsAt, endsAt: endsAt!, isLocked })
    }
  }
  if (missing > 0)
    onWarning?.(
      `Holders may be missing, because ${rpc.host} does not list ${missing} changes of powers. ${archiveHint}`,
    )
  return grants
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

// The transactions of teams on an open network, and the wallet that acts for the names of its teams.

import { Interface } from 'ethers/abi'
import { Fault } from '../../../base/fault.ts'
import { onFirstUse } from '../../../base/memoize.ts'
import { type Addresses, outdatedContracts } from '../../deployment/contract-addresses.ts'
import { teamAccountCalls, teamCalls } from '../../deployment/contract-functions.ts'
import { changeKinds, type StoredChange, scopeBits, storedRoles } from '../../names/open-teams.ts'
import { createViewCaller } from '../contract-call.ts'
import { registryInterface } from '../read-name.ts'
import { type Call, type Reader, revertOf, zeroAddress } from './contract-reader.ts'
import type { Wallet } from './wallet.ts'

const teams = onFirstUse(() => new Interface(teamCalls))
const accounts = onFirstUse(() => new Interface(teamAccountCalls))

/** TEXT_LENGTH_MAX of TeamRegistry.sol. */
const textBytesMax = 1400

/** Returns the address of the contract. Fault chain/mismatch if the network lacks it. */
export function teamRegistryOf({ contracts, builtIn }: Addresses): string {
  if (contracts.TeamRegistry !== undefined) return contracts.TeamRegistry.address
  if (builtIn !== undefined)
    throw new Fault('input/invalid', 'A private network is one team.', {
      hint: 'Use `inxt network invite`, `inxt network members` and `inxt network remove`.',
    })
  throw outdatedContracts('teams')
}

/** `name` is the sender's name in the new team. */
export function createTeamCall(addresses: Addresses, name: string): Call {
  return { to: teamRegistryOf(addresses), data: teams().encodeFunctionData('create', [Buffer.from(name)]) }
}

/** Returns the text that a new member or key signs. */
export const consentText = (team: string): string => `INXT: join the team ${team}`

export type WantedChange = Pick<StoredChange, 'kind' | 'account'> & {
  readonly consent?: string | undefined
} & {
  readonly [Field in 'role' | 'name' | 'sites' | 'domains' | 'scopes' | 'untilAt']?:
    | StoredChange[Field]
    | undefined
}

/** Fault input/invalid if the lists are too long. */
export function teamChangeCall(addresses: Addresses, team: string, change: WantedChange): Call {
  const { kind, role, account, name = '', sites = [], domains = [], scopes = [], untilAt = 0 } = change
  const texts = [name, sites === 'all' ? '*' : sites.join(' '), domains.join(' ')].map(text =>
    Buffer.from(text),
  )
  if (Buffer.concat(texts).length > textBytesMax)
    throw new Fault('input/invalid', `The sites and domains have more than ${textBytesMax} characters.`, {
      hint: 'Name fewer, or allow all sites.',
    })
  const bits = scopes.reduce((all, scope) => all | (1 << scopeBits[scope]), 0)
  const head = [team, changeKinds.indexOf(kind), storedRoles.indexOf(role), 0, 0, zeroAddress]
  const data = teams().encodeFunctionData('change', [
    [...head, bits, untilAt, account, ...texts],
    change.consent ?? '0x',
  ])
  return { to: teamRegistryOf(addresses), data }
}

/** Returns the transaction that makes the account of a team send these calls. Their ether is the team's. */
export function callAsTeam(team: string, ...calls: Call[]): Call {
  const all = calls.map(({ to, data, value = 0 }) =>
    accounts().encodeFunctionData('execute', [to, value, data]),
  )
  return { to: team, data: all.length === 1 ? all[0]! : accounts().encodeFunctionData('multicall', [all]) }
}

/** Faults of the chain. */
async function isTeam(reader: Reader, { contracts }: Addresses, account: string): Promise<boolean> {
  const contract = contracts.TeamRegistry?.address
  return contract !== undefined && (await createViewCaller(reader)(contract, teams(), 'isTeam', account))[0]
}

/** Returns the name that a call changes, if it changes one. */
function nodeIn({ contracts }: Addresses, { to, data }: Call): string | undefined {
  const isForName = to === contracts.NameRegistry.address || to === contracts.NameResolver?.address
  if (to === undefined || !isForName) return undefined
  // safeTransferFrom has the name as its third argument, and all other calls as their first.
  const at = data.startsWith('0x42842e0e') ? 10 + 128 : 10
  return data.length >= at + 64 ? `0x${data.slice(at, at + 64)}` : undefined
}

const refusals: Readonly<Record<string, readonly [what: string, hint: string]>> = {
  TeamRightMissing: [
    'has no right to do this for the team',
    '`inxt team members` lists the roles. Transfers, claims of domains and payments need an administrator.',
  ],
  TeamHasNoDelegates: ['cannot give the site of a team a deploy key or delegate', 'Use `inxt key new`.'],
}

/** Returns a wallet that sends each call for a team's name through the account of that team. */
export function withTeams(wallet: Wallet, addresses: Addresses): Wallet {
  if (addresses.contracts.TeamRegistry === undefined) return wallet
  const registry = addresses.contracts.NameRegistry.address
  /** `print` cannot wait, but commands estimate a call before they print it. */
  const routes = new WeakMap<Call, Call>()
  const route = async (call: Call): Promise<Call> => {
    const node = nodeIn(addresses, call)
    if (node === undefined) return call
    const record = await createViewCaller(wallet)(registry, registryInterface(addresses), 'record', node)
    const owner = `${record[0]}`.toLowerCase()
    if (owner === wallet.address || !(await isTeam(wallet, addresses, owner))) return call
    routes.set(call, callAsTeam(owner, call))
    return routes.get(call)!
  }
  const explain = (cause: unknown): never => {
    const [what, hint] = refusals[revertOf(cause)?.error ?? ''] ?? []
    throw hint === undefined
      ? cause
      : new Fault('access/denied', `${wallet.address} ${what}`, { hint, cause })
  }
  const { print } = wallet
  return {
    ...wallet,
    send: async (call, attempt) => wallet.send(await route(call), attempt).catch(explain),
    estimate: async call => wallet.estimate(await route(call)).catch(explain),
    ...(print && { print: calls => print(calls.map(call => routes.get(call) ?? call)) }),
  }
}

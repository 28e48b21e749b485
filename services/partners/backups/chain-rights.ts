// Reads all that the chain of a private network grants. A restore compares it with the same reading of its backup.

import { addressAt, numberAt, selector, tailAt } from '../../../registry-contract/built-in/call-data.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import type { Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { textRecordsAt } from '../../../registry-contract/io/text-records.ts'
import type { Registry } from '../../../registry-contract/names/registry.ts'
import type { TeamMember } from '../../../registry-contract/names/roster.ts'
import type { Team } from '../../../registry-contract/names/team.ts'
import { generationKey, scopesKey } from '../../../registry-contract/signed/access-rules.ts'
import { linkGenerationKey } from '../../../registry-contract/signed/preview-link.ts'
import { purgeGenerationKey } from '../../../registry-contract/signed/purge-key.ts'
import { decodeRoot } from '../../live-network.ts'

/** A grant whose `terms` have changed counts as withdrawn. */
export type Grant = readonly [
  kind: 'invitation' | 'key' | 'device' | 'deploy key' | 'zone key' | 'source' | 'domain',
  subject: string,
  terms?: string,
]

export interface ChainRights {
  readonly height: number
  readonly grants: readonly Grant[]
  readonly members: readonly TeamMember[]
  readonly requiresKeys: boolean
  /** Counts of how often the passwords, purge keys and preview links of a site were revoked. */
  readonly generations: readonly (readonly [site: string, key: string, count: number])[]
  readonly recordsVersion: string
}

interface Chain {
  readonly rpc: Rpc
  readonly addresses: Addresses
  readonly registry: Pick<Registry, 'names'>
  readonly team: Team
  /** Invitations that have expired by then are left out. */
  readonly date?: number
  readonly height: number
}

/** `last` saves reading the records of all sites again. Faults: chain/*. */
export async function readChainRights(chain: Chain, last?: ChainRights): Promise<ChainRights> {
  const { rpc, addresses, registry, team, height } = chain
  const records = textRecordsAt(rpc, addresses)
  const recordsVersion = await records.version()
  const isSame = last?.recordsVersion === recordsVersion
  const generations = isSame ? [...last.generations] : []
  for (const { label } of isSame ? [] : [...registry.names()])
    for (const key of [generationKey, purgeGenerationKey, linkGenerationKey]) {
      const count = Number(await records.read(label, key))
      if (count > 0) generations.push([label, key, count])
    }
  const members = team.people.members().filter(({ isRemoved }) => !isRemoved)
  const { requiresKeys } = team.people
  return { height, grants: await readGrants(chain), members, requiresKeys, generations, recordsVersion }
}

async function readGrants({ rpc, addresses, registry, team, date = 0 }: Chain): Promise<Grant[]> {
  const view = async (to: string, data: string) =>
    `${await rpc.call('eth_call', [{ to, data }, 'latest'])}`.slice(2)
  const { people } = team
  const grants: Grant[] = []
  const invitations = tailAt(await view(addresses.builtIn!.members, selector('invitations()')), 0)
  for (const entry of invitations.slice(64).match(/.{256}/g) ?? [])
    if (1000 * numberAt(entry, 2) > date && !people.invitation(addressAt(entry, 0))?.isEnded)
      grants.push(['invitation', addressAt(entry, 0)])
  for (const { account, isRevoked } of people.keys()) if (!isRevoked) grants.push(['key', account])
  for (const { account, isRevoked } of people.devices.all()) if (!isRevoked) grants.push(['device', account])
  for (const { label, account } of people.deployKeys().filter(({ isRevoked }) => !isRevoked)) {
    const call = selector('record(bytes32)') + team.nodeOf(label)!.slice(2)
    const record = await view(addresses.contracts.NameRegistry.address, call)
    if (addressAt(record, 1) === account)
      grants.push([
        'deploy key',
        label,
        account + (await textRecordsAt(rpc, addresses).read(label, scopesKey(account))),
      ])
    if (addressAt(record, 2) === account) grants.push(['zone key', label, account])
  }
  for (const { label, contenthash } of registry.names())
    if (contenthash !== '0x' && decodeRoot(contenthash) === undefined)
      grants.push(['source', label, contenthash])
  return [...grants, ...team.claims().map(({ name }): Grant => ['domain', name])]
}

// The DNSSEC keys that the team of a private network keeps (docs/design/dns.md).
//
// The log of the domain has the key ring, and each key sealed for the edges. A command has the keys only in memory.

import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import type { PeerId } from '../../overlay/peer-id.ts'
import { allSites, grantLifeMsMax, zoneKeysRoot } from '../../registry-contract/signed/upload-grant.ts'
import type { KeptKeys, LogId } from '../../resolver/changes/change.ts'
import { dnskeyText, keyOfSecret } from '../../resolver/changes/change-key.ts'
import { type SigningKey, signingKey } from '../../resolver/dnssec/dnskey.ts'
import { generateSecret, type KeyStore } from '../../resolver/dnssec/io/key-folder.ts'
import { type Keyring, keyringText, parseKeyring } from '../../resolver/dnssec/keyring.ts'
import { type Name, nameText } from '../../resolver/wire/name.ts'
import { zoneKeyApi } from '../../services/domains/api/zone-keys.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { DomainSession } from './domain-session.ts'
import { sealSecret } from './give-secrets.ts'
import { nowInS, type OpenKeys } from './zone-keys.ts'

export interface SecretKey {
  readonly key: SigningKey
  readonly secret: Uint8Array
}

/** Fault state/broken. */
export const ringIn = ({ ring }: KeptKeys): Keyring => parseKeyring(ring, 'the key ring of the team')

/** Without `kept`, there are no keys yet. Faults: access/denied, net/unreachable, state/broken. */
export async function openTeamKeys(session: DomainSession, kept: KeptKeys | undefined): Promise<OpenKeys> {
  const { apex } = session.zone.log
  return {
    apex,
    keys: storeInMemory(apex, kept ? await fetchKeys(session, kept) : []),
    ring: kept && ringIn(kept),
    nowS: nowInS(),
    [Symbol.asyncDispose]: async () => {},
  }
}

export function sealForTeam(
  log: LogId,
  ring: Keyring,
  keys: readonly SecretKey[],
  recipients: readonly PeerId[],
): KeptKeys {
  return {
    ring: keyringText({ ...ring, keys: ring.keys.filter(({ state }) => state !== 'removed') }),
    secrets: keys.map(({ key, secret }) => sealSecret(log, dnskeyText(key), secret, recipients)),
  }
}

async function fetchKeys(session: DomainSession, { secrets }: KeptKeys): Promise<SecretKey[]> {
  const { log, answering } = session.zone
  const { domain, owner } = log.id
  const channel = await PrivateEdges.open(await session.chain())
  // Edges refuse this grant if the clock is an hour off, which could cut a waiting period short.
  const terms = { name: allSites, root: zoneKeysRoot, untilAt: Date.now() + grantLifeMsMax }
  const authorization = await signedGrant(await session.wallet(), { ...terms, holder: channel.holder })
  const call = { body: { domain, owner }, authorization, waitsIfLimited: true }
  const fetchFrom = async (edge: (typeof answering)[number]) => {
    const { keys } = await callEdge(channel.encrypted(edge), zoneKeyApi.read, call)
    return secrets.map(({ id }) => {
      const secret = Buffer.from(keys.find(one => one.id === id)?.secret ?? '', 'base64')
      const key = keyOfSecret(id, log.apex, secret)
      if (key !== undefined) return { key, secret }
      throw new Fault('net/unreachable', `${edge.address} does not have the keys of ${domain}`, {
        meaning: 'A new server gets them from the others. Nothing was changed.',
        hint: 'Start the other servers. If they are lost, restore a backup, or use --new-key --keys FOLDER.',
      })
    })
  }
  const isOfEdge = (error: unknown): boolean => isFault(error) && error.code !== 'access/denied'
  return await askInTurn(answering, fetchFrom, isOfEdge)
}

function storeInMemory(apex: Name, keys: SecretKey[]): KeyStore {
  const find = (algorithm: number, tag: number): SecretKey => {
    const found = keys.find(({ key }) => key.algorithm === algorithm && key.tag === tag)
    if (found !== undefined) return found
    throw new Fault('state/broken', `the team does not have key ${tag} of ${nameText(apex)}`)
  }
  return {
    readKey: async (algorithm, _role, tag) => find(algorithm, tag).key,
    readSecret: async (algorithm, tag) => find(algorithm, tag).secret,
    async makeKey(algorithm, role, _ttlS, tags) {
      for (;;) {
        const secret = await generateSecret(algorithm)
        const key = signingKey(apex, role !== 'zsk', algorithm, secret)
        if (tags.includes(key.tag)) continue
        keys.push({ key, secret })
        return key
      }
    },
    // The ring is stored with the change that uses it.
    writeRing: async () => {},
  }
}

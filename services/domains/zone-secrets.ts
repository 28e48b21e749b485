// The secrets that owners gave to this edge: DNSSEC keys and TSIG secrets.
//
// A change contains a box for each edge that was admitted then. An edge that joins or is admitted later asks the
// others, which answer only if the log admits it. The channel has proved its key and its address.

import { hash } from 'node:crypto'
import { join } from 'node:path'
import * as v from 'valibot'
import { toHex } from '../../base/bytes.ts'
import type { ListableEdge } from '../../base/edge-list.ts'
import { Fault, isFault, withoutFault } from '../../base/fault.ts'
import { sample } from '../../base/random.ts'
import { type Ask, openJsonRequests } from '../../overlay/io/json-requests.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { type Secret, secretPurpose } from '../../resolver/changes/change.ts'
import { keyAuthor, keyOfSecret, tsigIdentityOf, tsigKeyOf } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import { keptKeysOf } from '../../resolver/changes/kept-keys.ts'
import { accountOfKeyLog, tsigKeyOfAccount } from '../../resolver/changes/key-log.ts'
import { isEntryPoint, type KeyPair, type SigningKey } from '../../resolver/dnssec/dnskey.ts'
import type { TsigKey } from '../../resolver/transfer/tsig.ts'
import type { BaseHost } from '../host.ts'
import { type EncryptedFiles, openEncryptedFiles } from '../io/encrypted-files.ts'
import type { ChangeLogs, Claimant } from './change-logs.ts'

const request = v.object({ domain: v.string(), owner: v.string(), id: v.string() })
const response = v.object({ secret: v.string() })
/** Edges of each kind that one attempt asks. */
const askedMax = 3

export interface UpdateKey extends TsigKey {
  readonly certificate?: string | undefined
}

export class ZoneSecrets {
  readonly #host: BaseHost
  readonly #logs: ChangeLogs
  readonly #files: EncryptedFiles
  readonly #ask: Ask<typeof request, typeof response>
  /** Secrets by file name; null if the sealed box holds no valid secret. */
  readonly #secrets = new Map<string, Uint8Array | null>()
  /** Names of the secrets that have a file. */
  readonly #written = new Set<string>()

  private constructor(host: BaseHost, logs: ChangeLogs) {
    const { peers } = host
    this.#host = host
    this.#logs = logs
    const seal = {
      seal: (text: Uint8Array, purpose: string) => peers.seal(peers.self, text, purpose),
      open: peers.open,
    }
    this.#files = openEncryptedFiles(join(host.folder, 'domains', 'secrets'), seal, host.log, host.damage)
    this.#ask = openJsonRequests(peers.channel, host.log, {
      name: 'domain-secrets',
      request,
      response,
      bytesMax: 8192,
      timeoutMs: 3000,
      answer: (asked, from) => {
        const log = logs.find(asked)
        const caller = host.peers.members().find(({ peer }) => peer === from)
        const wanted = log && secretsOf(log).find(({ id }) => id === asked.id)
        const secret =
          wanted && caller && this.#logs.admits(log, caller) ? this.#held(log, wanted) : undefined
        if (secret === undefined)
          throw new Fault('access/denied', `no secret of ${asked.domain} is for this edge`)
        return { secret: Buffer.from(secret).toString('base64') }
      },
    })
  }

  /** Fault config/unreadable. */
  static async open(host: BaseHost, logs: ChangeLogs): Promise<ZoneSecrets> {
    const secrets = new ZoneSecrets(host, logs)
    for (const [name, text] of await secrets.#files.read()) {
      secrets.#secrets.set(name, Buffer.from(String(text), 'base64'))
      secrets.#written.add(name)
    }
    return secrets
  }

  /** Returns the zone-signing keys, or undefined unless this edge has all of them. */
  zoneKeys(log: ChangeLog): (SigningKey & KeyPair)[] | undefined {
    const keys = (log.settings.signing?.secrets ?? []).map(wanted => {
      const secret = this.#get(log, wanted)
      const key = secret && keyOf(log, wanted.id, secret)
      // Whoever may change the domain could list the team's key-signing key here.
      return key && !isEntryPoint(key) ? key : undefined
    })
    return keys.length > 0 && keys.every(key => key !== undefined) ? keys : undefined
  }

  /** Returns the keys that this edge keeps for the team, with their secrets in base64. */
  teamKeys(claimant: Claimant): { id: string; secret: string }[] {
    const log = this.#logs.find(claimant)
    if (log === undefined) return []
    return (keptKeysOf(log)?.secrets ?? []).flatMap(wanted => {
      const secret = this.#get(log, wanted)
      return secret ? { id: wanted.id, secret: Buffer.from(secret).toString('base64') } : []
    })
  }

  /** Returns the keys that are not revoked, by their id. */
  tsigKeys(log: ChangeLog): Map<string, TsigKey> {
    const keys = new Map<string, TsigKey>()
    for (const grant of log.keys) {
      const secret = this.#get(log, grant)
      try {
        if (secret !== undefined) keys.set(grant.id, tsigKeyOf(tsigIdentityOf(grant, log.id.domain), secret))
      } catch (error) {
        // Commands refuse such a name, but the format of a change allows it.
        if (!isFault(error)) throw error
      }
    }
    return keys
  }

  /** Returns the TSIG key of an API token's log, with the certificate for its changes. */
  tsigKeyOfProgram(log: ChangeLog): UpdateKey | undefined {
    const [grant] = log.keys
    const secret = grant && this.#get(log, grant)
    return secret && { ...tsigKeyOfAccount(accountOfKeyLog(log.id)!, secret), certificate: grant.certificate }
  }

  /** Returns the ids of the secrets that this edge would still have after a restart. */
  storedIds(log: ChangeLog): string[] {
    return secretsOf(log).flatMap(one => (this.#get(log, one) && this.#isOnDisk(log, one) ? one.id : []))
  }

  /** Asks other edges for the secrets that this one may have and lacks. Returns whether it got one. */
  async fetchMissing(log: ChangeLog): Promise<boolean> {
    if (!this.#isAdmitted(log)) return false
    const missing = secretsOf(log).filter(wanted => this.#get(log, wanted) === undefined)
    const results = await Promise.all(missing.map(wanted => this.#fetch(log, wanted)))
    for (const wanted of secretsOf(log)) await this.#write(log, wanted).catch(withoutFault)
    return results.includes(true)
  }

  async #write(log: ChangeLog, wanted: Secret): Promise<void> {
    const secret = this.#isOnDisk(log, wanted) ? undefined : this.#get(log, wanted)
    if (secret === undefined) return
    await this.#files.write(nameOf(log, wanted.id), Buffer.from(secret).toString('base64'))
    this.#written.add(nameOf(log, wanted.id))
  }

  #isOnDisk(log: ChangeLog, { id, boxes }: Secret): boolean {
    return boxes.some(({ peer }) => peer === this.#host.peers.self) || this.#written.has(nameOf(log, id))
  }

  async #fetch(log: ChangeLog, { id, boxes }: Secret): Promise<boolean> {
    const { domain, owner } = log.id
    const { peers, random } = this.#host
    const others = peers.members().filter(({ peer }) => peer !== peers.self)
    const admitted = others.filter(edge => this.#logs.admits(log, edge))
    // After the site has got other trusted edges, only the former ones have the secret.
    const recipients = others.filter(edge => boxes.some(({ peer }) => peer === edge.peer))
    const asked = [admitted, recipients, others].flatMap(edges => sample(random, edges, askedMax))
    for (const { peer } of new Set(asked)) {
      const answer = await this.#ask(peer, { domain, owner, id }).catch(withoutFault)
      const secret = answer && Buffer.from(answer.secret, 'base64')
      if (secret === undefined || !isSecretOf(log, id, secret)) continue
      this.#secrets.set(nameOf(log, id), secret)
      return true
    }
    return false
  }

  #isAdmitted(log: ChangeLog): boolean {
    return this.#logs.admits(log, ownEdge(this.#host))
  }

  #get(log: ChangeLog, wanted: Secret): Uint8Array | undefined {
    return this.#isAdmitted(log) ? this.#held(log, wanted) : undefined
  }

  #held(log: ChangeLog, { id, boxes }: Secret): Uint8Array | undefined {
    const name = nameOf(log, id)
    const own = boxes.find(({ peer }) => peer === this.#host.peers.self)
    if (own !== undefined && !this.#secrets.has(name)) this.#secrets.set(name, this.#open(log, id, own.box))
    return this.#secrets.get(name) ?? undefined
  }

  #open(log: ChangeLog, id: string, box: string): Uint8Array | null {
    try {
      const secret = this.#host.peers.open(Buffer.from(box, 'base64'), secretPurpose(log.id, id))
      return isSecretOf(log, id, secret) ? secret : null
    } catch (error) {
      if (isFault(error)) return null
      throw error
    }
  }
}

export function ownEdge({ settings, peers }: BaseHost): ListableEdge {
  return { address: settings['edge.address'], peerKey: `0x${toHex(publicKeyOf(peers.self))}` }
}

const nameOf = (log: ChangeLog, id: string): string => hash('sha256', secretPurpose(log.id, id))

function secretsOf(log: ChangeLog): Secret[] {
  const inUse = log.settings.signing?.secrets ?? []
  const kept = keptKeysOf(log)?.secrets.filter(({ id }) => !inUse.some(one => one.id === id)) ?? []
  return [...inUse, ...kept, ...log.keys.filter(({ boxes }) => boxes.length > 0)]
}

/** The id of a secret is its public key, so no edge can pass on a wrong one. */
function isSecretOf(log: ChangeLog, id: string, secret: Uint8Array): boolean {
  return keyOf(log, id, secret) !== undefined || keyAuthor(secret).by === id
}

/** Parsed keys by their secret. Each update of the zones needs those of all signed domains. */
const parsedKeys = new WeakMap<Uint8Array, ReturnType<typeof keyOfSecret>>()

const keyOf = ({ apex }: ChangeLog, id: string, secret: Uint8Array) =>
  parsedKeys.getOrInsertComputed(secret, () => keyOfSecret(id, apex, secret))

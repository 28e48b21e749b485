// Decides whether a command signs with the keys of the team or with those of a folder, and who keeps them afterwards.
// Existing keys change their place only on request. Only administrators can fetch keys, so anybody else who makes
// keys for the team keeps a copy in a folder.

import { Fault, isFault } from '../../base/fault.ts'
import { may } from '../../registry-contract/names/rights.ts'
import { keptKeysOf } from '../../resolver/changes/kept-keys.ts'
import { hasKeyFiles } from '../../resolver/dnssec/io/key-folder.ts'
import type { Keyring } from '../../resolver/dnssec/keyring.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { DomainSession } from './domain-session.ts'
import { hasKeysAtHand, missingKeys, requireNoOtherKeys } from './known-keys.ts'
import { teamOf } from './open-zone.ts'
import { openTeamKeys, ringIn } from './team-keys.ts'
import { defaultKeyFolder, type KeyPassphrases, type OpenKeys, openKeys, type ZoneKeys } from './zone-keys.ts'

export interface KeyChoices {
  /** The folder of the DNSSEC keys. By default the team keeps them, or else a folder in the settings folder. */
  readonly keys?: string | undefined
  /** Returns the passphrase of an encrypted key in that folder. */
  readonly keyPassphrase?: ((file: string) => Promise<string>) | undefined
  /** Generate new keys to replace those of a lost folder. */
  readonly newKey?: boolean | undefined
  /** Give the keys of the folder to the team of a private network. */
  readonly toTeam?: boolean | undefined
  /** Move the keys of the team into the folder. */
  readonly fromTeam?: boolean | undefined
  /** Never read or write a key folder, as on a server that acts for others. */
  readonly withoutFolder?: boolean | undefined
}

export interface ChosenKeys extends OpenKeys {
  readonly isFromTeam: boolean
  readonly isForTeam: boolean
}

/** Faults: input/invalid, dns/bogus, and those of `openKeys` and `openTeamKeys`. */
export async function chooseKeys(
  session: DomainSession,
  served: readonly Uint8Array[],
  choices: KeyChoices,
): Promise<ChosenKeys> {
  const { domain, zone } = session
  const { keys, newKey, toTeam = false, fromTeam = false, withoutFolder } = choices
  if (toTeam && fromTeam) throw new Fault('input/invalid', '--to-team and --from-team exclude each other')
  const kept = keptKeysOf(zone.log)
  const path = keys || defaultKeyFolder(zone.log.apex)
  const hasFiles = !withoutFolder && (await hasKeyFiles(path))
  const ofTeam = async () => ({
    ...(await openTeamKeys(session, kept)),
    isFromTeam: true,
    isForTeam: !fromTeam,
  })
  const startsAnew = keys && !fromTeam && (newKey || served.length === 0)
  if (kept && hasKeysAtHand({ ring: ringIn(kept) }, served) && !startsAnew) {
    if (keys && !toTeam && !fromTeam)
      throw new Fault('input/invalid', `the team keeps the keys of ${domain}`, {
        hint: 'Leave --keys out, or add --from-team to move the keys into that folder.',
      })
    try {
      return await ofTeam()
    } catch (error) {
      if (!isFault(error, 'access/denied')) throw error
      const copy = hasFiles ? await openCopy(session, choices, ringIn(kept)) : undefined
      if (copy !== undefined) return { ...copy, isFromTeam: false, isForTeam: !fromTeam }
      // For an unsigned zone, new keys serve as well as the unused ones.
      if (served.length > 0) throw error
    }
  }
  const obstacle = await obstacleForTeam(session)
  if (obstacle !== undefined && (toTeam || withoutFolder)) throw obstacle
  const isNewForTeam = obstacle === undefined && !keys && !fromTeam && !hasFiles
  if (isNewForTeam) {
    if (served.length > 0 && !newKey) throw keysElsewhere(domain, withoutFolder ? undefined : path)
    if (withoutFolder || (await isAdministrator(session))) return ofTeam()
  }
  await using stack = new AsyncDisposableStack()
  const folder = stack.use(await openFolder(session, choices))
  if (!newKey && !hasKeysAtHand(folder, served))
    throw obstacle ? missingKeys(folder, served) : keysElsewhere(domain, path)
  if (folder.ring === undefined) await requireNoOtherKeys(folder.apex, path)
  stack.move()
  return { ...folder, isFromTeam: false, isForTeam: toTeam || isNewForTeam }
}

async function isAdministrator({ chain, wallet, zone }: DomainSession): Promise<boolean> {
  const { owner } = zone.log.id
  return may(
    await teamOf(await chain(), owner),
    (await wallet()).address,
    'administer',
    { owner },
    Date.now(),
  )
}

/** Returns the folder with the team's `ring`, or undefined if it lacks one of those keys. */
async function openCopy(
  session: DomainSession,
  choices: KeyChoices,
  ring: Keyring,
): Promise<OpenKeys | undefined> {
  const folder = await openFolder(session, choices)
  if (ring.keys.every(({ tag }) => folder.ring?.keys.some(key => key.tag === tag))) return { ...folder, ring }
  await folder[Symbol.asyncDispose]()
  return undefined
}

export function openFolder({ domain, zone }: DomainSession, choices: KeyChoices): Promise<ZoneKeys> {
  return openKeys({ zone: domain, keys: choices.keys || undefined }, passphrasesOf(choices), zone.answering)
}

function keysElsewhere(domain: string, folder: string | undefined): Fault {
  const what = `the team does not have the key-signing key of ${domain}`
  return new Fault('dns/bogus', folder ? `${what}, and it is not in ${folder}` : what, {
    meaning: 'Nothing was changed.',
    hint:
      `Run \`inxt domain dns sign ${domain} --to-team\` on the machine that has it, with --keys if it is in ` +
      `another folder. If it is lost, run \`inxt domain dns sign ${domain} --new-key\`.`,
  })
}

/** One answer serves all domains of a command. */
const obstacles = new WeakMap<OpenChain, Promise<Fault | undefined>>()

async function obstacleForTeam(session: DomainSession): Promise<Fault | undefined> {
  const chain = await session.chain()
  const { log } = session.zone
  const find = async (): Promise<Fault | undefined> => {
    if (chain.addresses.builtIn === undefined || (await teamOf(chain, log.id.owner)).rosterOf() === undefined)
      return new Fault('input/invalid', 'only the team of a private network can keep DNSSEC keys', {
        hint: 'Run `inxt domain dns sign DOMAIN` on your own computer, which then keeps them.',
      })
    return undefined
  }
  return obstacles.getOrInsertComputed(chain, () => find())
}

export function passphrasesOf({ keyPassphrase }: KeyChoices): KeyPassphrases {
  let known: Promise<string> | undefined
  return {
    forOpening: async file => {
      if (keyPassphrase !== undefined) return (known ??= keyPassphrase(file))
      throw new Fault('wallet/locked', `${file} is encrypted`, { hint: 'Pass the callback keyPassphrase.' })
    },
    forSealing: async () => undefined,
  }
}

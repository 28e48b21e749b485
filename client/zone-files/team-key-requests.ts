// Lets `inxt domain zone keys|roll` act on a domain whose keys the team keeps.

import { Fault, isFault } from '../../base/fault.ts'
import { isKeptByTeam } from '../../resolver/changes/kept-keys.ts'
import { readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { nameText } from '../../resolver/wire/name.ts'
import { type DomainSession, openDomain } from '../domains/domain-session.ts'
import { keyOctets } from '../domains/guard-domain.ts'
import { signZone } from '../domains/sign-domain.ts'
import { ringIn } from '../domains/team-keys.ts'
import { findEdges, walletFileOf } from '../io/find-network.ts'
import { parentRecords } from './key-folder.ts'
import type { RollChoices, ZoneKeyList, ZoneKeysRequest } from './key-requests.ts'

/** A key folder needs no network, so an outage is only a warning. */
async function findDomain(request: ZoneKeysRequest): Promise<DomainSession | undefined> {
  const { zone: domain, team = {}, keyPassphrases, onWarning } = request
  try {
    const found = await findEdges(team)
    const network = { ...found, walletFile: walletFileOf({}, found) }
    return await openDomain({
      network,
      domain,
      ...(keyPassphrases && { passphrase: keyPassphrases.forOpening }),
    })
  } catch (error) {
    if (!isFault(error)) throw error
    const isUnknownDomain = error.code === 'input/invalid' || error.code === 'name/invalid'
    if (!isUnknownDomain) onWarning?.(`it is unknown whether the team keeps these keys: ${error.message}`)
    return undefined
  }
}

/** Returns undefined if the team does not keep the keys. A rollover is published at once. Faults as `signDomain`. */
export async function useTeamKeys(
  request: ZoneKeysRequest,
  roll: RollChoices | undefined,
): Promise<ZoneKeyList | undefined> {
  await using session = await findDomain(request)
  if (session === undefined) return undefined
  const { zone, domain } = session
  const { signing } = zone.log.settings
  if (!signing || !zone.log.hasZone || !isKeptByTeam(signing)) return undefined
  if (request.make) throw new Fault('input/invalid', `the team already has keys of ${domain}`)
  if (roll || request.advance) {
    const { warnings } = await signZone(session, { roll }, 'maintain')
    for (const text of warnings) request.onWarning?.(text)
  }
  const kept = zone.log.settings.signing!.team!
  const ring = ringIn(kept)
  const keys = keyOctets(kept.secrets.map(({ id }) => id)).flatMap(key => readDnskey(ring.zone, key) ?? [])
  const readPublic = async (_: number, tag: number) => keys.find(key => key.tag === tag)!
  return { zone: nameText(ring.zone), folder: '', ring, ...(await parentRecords({ readPublic }, ring)) }
}

// Lets `inxt domain zone keys|roll` act on a domain whose keys the team keeps.

import { Fault } from '../../base/fault.ts'
import { isKeptByTeam } from '../../resolver/changes/kept-keys.ts'
import { readDnskey } from '../../resolver/dnssec/dnskey.ts'
import { nameText } from '../../resolver/wire/name.ts'
import type { DomainSession } from '../domains/domain-session.ts'
import { keyOctets } from '../domains/guard-domain.ts'
import { signZone } from '../domains/sign-domain.ts'
import { ringIn } from '../domains/team-keys.ts'
import type { SignedRequest } from '../signed-request.ts'
import { parentRecords } from './key-folder.ts'
import type { RollChoices, ZoneKeyList, ZoneKeysRequest } from './key-requests.ts'

/** Returns undefined if the team does not keep the keys. A rollover is published at once. Faults as `signDomain`. */
export async function useTeamKeys(
  session: DomainSession,
  { make, advance, ...request }: Pick<ZoneKeysRequest, 'make' | 'advance'> & Pick<SignedRequest, 'onWarning'>,
  roll: RollChoices | undefined,
): Promise<ZoneKeyList | undefined> {
  const { zone, domain } = session
  const { signing } = zone.log.settings
  if (!signing || !zone.log.hasZone || !isKeptByTeam(signing)) return undefined
  if (make) throw new Fault('input/invalid', `the team already has keys of ${domain}`)
  if (roll || advance) {
    const { warnings } = await signZone(session, { roll }, 'maintain')
    for (const text of warnings) request.onWarning?.(text)
  }
  const kept = zone.log.settings.signing!.team!
  const ring = ringIn(kept)
  const keys = keyOctets(kept.secrets.map(({ id }) => id)).flatMap(key => readDnskey(ring.zone, key) ?? [])
  const readPublic = async (_: number, tag: number) => keys.find(key => key.tag === tag)!
  return { zone: nameText(ring.zone), folder: '', ring, ...(await parentRecords({ readPublic }, ring)) }
}

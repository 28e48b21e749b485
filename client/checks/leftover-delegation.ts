// The imported zone of a parent still has the NS records of its subdomain's old provider. While they exist, the edges
// add no DS record for the subdomain.

import { withoutFault } from '../../base/fault.ts'
import type { Parent } from '../domains/ask-parent.ts'
import type { DomainSession } from '../domains/domain-session.ts'
import { type OwnDomain, parentAmong, sessionOn } from '../domains/own-domains.ts'

/** Call it once the domain and its parent have moved. It is a problem if a signed domain has lost its DS records. */
export async function leftoverDelegation(
  session: DomainSession,
  own: readonly OwnDomain[],
  { ownHosts, ds }: Parent,
): Promise<{ readonly text: string; readonly isProblem: boolean } | undefined> {
  const { domain } = session
  const byName = new Map(own.map(one => [one.claim.name, one]))
  const above = parentAmong(domain, byName)
  if (above === undefined) return undefined
  const upper = await sessionOn(await session.chain(), session, byName.get(above)!).catch(withoutFault)
  const name = domain.slice(0, -above.length - 1)
  const hosts = upper?.zone.log.entriesOf(name, 'NS').map(({ data }) => data.toLowerCase()) ?? []
  if (hosts.every(host => ownHosts.some(one => `${one.host}.` === host))) return undefined
  const isProblem = ds.length === 0 && Boolean(session.zone.log.settings.signing?.otherKeys.length)
  const loss = isProblem ? 'the domain was signed, but has no DS record now. ' : ''
  const text =
    `${loss}${above} still has NS records for the old provider, which keep the edges from maintaining the DS record: ` +
    `run \`inxt domain dns remove ${above} ${name} NS\``
  return { text, isProblem }
}

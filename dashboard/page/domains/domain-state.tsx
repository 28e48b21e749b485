// The address of a domain's page, and its delegation and DNSSEC state in a few words.

import type { ResultOf } from '../../server/operations/all-operations.ts'
import { Badge, type Tone } from '../controls/states.tsx'

export type ListedDomain = ResultOf<'domain.list'>['domains'][number]

export const importLink = '#domains/import'

/** The name of a reverse zone may have a slash. */
export const domainLink = (domain: string): string => `#domains/${encodeURIComponent(domain)}`

type Label = readonly [Tone, string]

const delegations: Readonly<Record<ListedDomain['delegation'], Label>> = {
  edges: ['good', 'Delegated'],
  elsewhere: ['info', 'At another provider'],
  undelegated: ['info', 'Not delegated yet'],
  unclear: ['plain', 'Delegation unknown'],
}

const securities: Readonly<Record<ListedDomain['dnssec'], Label>> = {
  secure: ['good', 'Signed'],
  island: ['info', 'Signed, no DS record yet'],
  unsigned: ['plain', 'Not signed'],
  bogus: ['bad', 'No DS record matches'],
  unclear: ['plain', 'DNSSEC unknown'],
}

export function DelegationBadge({ delegation, parent }: ListedDomain) {
  const [tone, text]: Label = parent === undefined ? delegations[delegation] : ['plain', 'Follows its parent']
  return <Badge tone={tone}>{text}</Badge>
}

export function DnssecBadge({ dnssec, delegation, isSigned }: ListedDomain) {
  // The old provider's DS record does no harm until the name servers change.
  if (dnssec === 'bogus' && delegation === 'elsewhere')
    return <Badge tone="warning">Prepare before the move</Badge>
  if (dnssec === 'unclear' && isSigned !== undefined)
    return <Badge>{isSigned ? 'Signed' : 'Not signed'}, DS record unknown</Badge>
  const [tone, text] = securities[dnssec]
  return <Badge tone={tone}>{text}</Badge>
}

export function SiteLinks({ sites }: Pick<ListedDomain, 'sites'>) {
  return (
    <>
      {sites.map((site, i) => (
        <span key={site}>
          {i > 0 && ', '}
          <a href={`#sites/${site}`}>{site}</a>
        </span>
      ))}
    </>
  )
}

// One domain, with or without a site: what to enter at its registrar, its records and its queries.

import { useEffect, useRef } from 'preact/hooks'
import { Heading } from '../controls/layout.tsx'
import { SiteRights } from '../controls/site-rights.tsx'
import { Empty } from '../controls/states.tsx'
import { WithHealth } from '../sites/site-health.tsx'
import { DelegationBadge, DnssecBadge, type ListedDomain, SiteLinks } from './domain-state.tsx'
import { Queries } from './queries.tsx'
import { Records } from './records.tsx'
import { Registrar } from './registrar.tsx'
import { ReleaseButton } from './release-button.tsx'

const above = ['Domains', '#domains'] as const

export function DomainPage({
  name,
  listed,
}: {
  readonly name: string
  readonly listed: ListedDomain | undefined
}) {
  const wasListed = useRef(false)
  useEffect(() => {
    if (listed === undefined && wasListed.current) location.replace('#domains')
    wasListed.current = listed !== undefined
  }, [listed])
  if (listed === undefined)
    return (
      <>
        <Heading title={name} above={above} />
        <section>
          <Empty title="This is not one of your domains">
            <p>You have no right to it, or it has not been added.</p>
          </Empty>
        </section>
      </>
    )
  const { sites, mayChange } = listed
  const note = (
    <>
      <DelegationBadge {...listed} /> <DnssecBadge {...listed} /> {sites.length > 0 && 'Shows '}
      <SiteLinks sites={sites} />
    </>
  )
  return (
    <SiteRights value={mayChange ? ['dns'] : []}>
      <Heading title={name} above={above} note={note}>
        <ReleaseButton listed={listed} />
      </Heading>
      <div class="grid">
        <Registrar {...listed} />
        <WithHealth>
          <Records domain={name} />
        </WithHealth>
        <Queries domain={name} />
      </div>
    </SiteRights>
  )
}

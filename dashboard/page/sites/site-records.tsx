// The DNS records of the domains that are claimed for a site.

import { Card } from '../controls/layout.tsx'
import { Empty } from '../controls/states.tsx'
import { Records } from '../domains/records.tsx'
import type { SiteProps } from './site-state.tsx'

export const recordsLink = (site: string, domain: string): string =>
  `#sites/${site}/dns/${encodeURIComponent(domain)}`

export function SiteRecords({ site: { name, domains, actions }, below: [wanted] }: SiteProps) {
  const domain = domains.find(one => one === wanted) ?? domains[0]
  if (domain === undefined)
    return (
      <Card class="wide" title="DNS records">
        <Empty title="Records belong to a domain">
          {actions.includes('manage') && (
            <a class="button main" href={`#sites/${name}/domains`}>
              Add a domain
            </a>
          )}
        </Empty>
      </Card>
    )
  const choice = domains.length > 1 && (
    <select
      aria-label="Domain"
      value={domain}
      onChange={event => location.assign(recordsLink(name, event.currentTarget.value))}
    >
      {domains.map(one => (
        <option key={one}>{one}</option>
      ))}
    </select>
  )
  return <Records key={domain} domain={domain} choice={choice} />
}

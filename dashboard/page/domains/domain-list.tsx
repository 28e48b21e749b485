// All domains that the visitor may see, with their name servers, delegation and DNSSEC state.

import { useState } from 'preact/hooks'
import { Field, Search } from '../controls/fields.tsx'
import { Icon } from '../controls/icon.tsx'
import { Card, Heading, Table } from '../controls/layout.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import { Empty, Message } from '../controls/states.tsx'
import { countText } from '../format-text.ts'
import { AllDnssec } from './dnssec-buttons.tsx'
import {
  DelegationBadge,
  DnssecBadge,
  domainLink,
  importLink,
  type ListedDomain,
  SiteLinks,
} from './domain-state.tsx'
import { claimedForText } from './import-page.tsx'
import { hasSameServers, NameServers, SharedGlue, withCommonServers } from './name-servers.tsx'
import { ReleaseAllButton } from './release-button.tsx'
import { ReleasedDomains, type ReleasedProps } from './released-domains.tsx'

interface ListProps {
  readonly domains: readonly ListedDomain[]
}

const domainsShown = 200
const sitesShown = 3

export function DomainList({
  domains,
  released,
  mayAdd,
}: ListProps & ReleasedProps & { readonly mayAdd: boolean }) {
  const changeable = domains.filter(({ mayChange }) => mayChange)
  return (
    <>
      <Heading title="Domains">
        {mayAdd && (
          <>
            <a class="button" href={importLink}>
              <Icon name="publish" /> Import files
            </a>
            {changeable.length > 1 && <ReleaseAllButton domains={changeable} />}
            <AddButton />
          </>
        )}
      </Heading>
      <div class="grid">
        <CommonServers domains={domains} />
        <section class="wide">
          {domains.length > 0 ? (
            <DomainTable domains={domains} />
          ) : (
            <Empty title={mayAdd ? 'You have no domains yet' : 'You have a right to no domain'}>
              {mayAdd && <p>Export your zones at their DNS provider, and import the files here.</p>}
            </Empty>
          )}
        </section>
        <ReleasedDomains released={released} />
        <AllDnssec domains={domains} />
      </div>
    </>
  )
}

function CommonServers({ domains }: ListProps) {
  const common = withCommonServers(domains)
  if (common.length === 0) return null
  const others = domains.filter(one => one.servers.length > 0 && !hasSameServers(one, common[0]!)).length
  const exception = others > 0 ? ` For ${countText(others, 'domain')}, its page names other ones.` : ''
  return (
    <Card class="wide" title="Name servers" note={`Enter them at the registrar of each domain.${exception}`}>
      <div class="stack">
        <NameServers {...common[0]!} all={common} />
        <SharedGlue domains={domains} />
      </div>
    </Card>
  )
}

function DomainTable({ domains }: ListProps) {
  const [search, setSearch] = useState('')
  const found = domains.filter(({ domain, sites }) => [domain, ...sites].join(' ').includes(search))
  return (
    <>
      {(domains.length > 10 || search !== '') && (
        <div class="toolbar">
          <Search label="Search domains" search={setSearch} />
        </div>
      )}
      <Table
        class="rows domains"
        heads={['Domain', 'Delegation', 'DNSSEC', 'Sites']}
        empty="No domain matches"
      >
        {found.slice(0, domainsShown).map(one => (
          <tr key={one.domain}>
            <td class="breaks">
              <a href={domainLink(one.domain)}>
                <b>{one.domain}</b>
              </a>{' '}
              {one.problem !== undefined && (
                <small>
                  <Message text={`It ${one.problem}`} />
                </small>
              )}
            </td>
            <td>
              <DelegationBadge {...one} />
            </td>
            <td>
              <DnssecBadge {...one} />
            </td>
            <td class="breaks">
              <SiteLinks sites={one.sites.slice(0, sitesShown)} />
              {one.sites.length > sitesShown && ` and ${one.sites.length - sitesShown} more`}
            </td>
          </tr>
        ))}
      </Table>
      {found.length > domainsShown && (
        <p class="none">Search to see the other {countText(found.length - domainsShown, 'domain')}.</p>
      )}
    </>
  )
}

function AddButton() {
  return (
    <OperationButton
      label="Add a domain"
      class="main"
      title="Add a domain"
      confirm="Add"
      operation="domain.add"
      input={({ domain = '' }) => ({ domain: domain.trim() })}
      command={({ domain = '' }) => ({
        command: 'domain add',
        arguments: [domain.trim()],
        options: { unsigned: true },
      })}
      warningsOf={({ warnings, site }) =>
        site === undefined ? warnings : [...warnings, claimedForText(site)]
      }
      done={({ domain, status }) => `${domain} ${status === 'added' ? 'is added' : 'was there already'}.`}
    >
      <p>
        A new zone begins empty, and a released one gets its records back. If the domain has records today,
        import its export instead.
      </p>
      <Field label="Domain" name="domain" placeholder="example.com" required />
    </OperationButton>
  )
}

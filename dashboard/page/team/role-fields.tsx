// A role and its sites: in words, and as the fields of a form.

import { useState } from 'preact/hooks'
import type { ListedMember, MemberRole } from '../../../client/team/members.ts'
import { Field, type FormValues } from '../controls/fields.tsx'

type Reach = Pick<ListedMember, 'sites'> & Partial<Pick<ListedMember, 'domains'>>

const roleHints: Readonly<Record<MemberRole, string>> = {
  publisher: 'Publishes, and changes secrets, values, domains and keys.',
  viewer: 'Sees previews, logs and traffic, and changes nothing.',
  administrator: 'Changes every site and domain, and invites and removes members.',
  edge: 'A server. It has the rights of an administrator, and gets the secrets of all sites.',
}

export const capitalized = (word: string): string => word[0]!.toUpperCase() + word.slice(1)

export const wordsIn = (text = ''): string[] => text.split(/[\s,]+/).filter(Boolean)

export function sitesText({ sites, domains = [] }: Reach): string {
  if (sites === undefined) return ''
  return [...(sites === 'all' ? ['All sites'] : sites), ...domains].join(', ') || 'No site yet'
}

/** Returns "an administrator" or "a publisher of shop, blog". */
export function roleText({ role, ...reach }: Pick<ListedMember, 'role'> & Reach): string {
  return role === 'administrator' ? `an ${role}` : `a ${role} of ${sitesText(reach).toLowerCase()}`
}

/** Without a site or domain, a role covers all sites. So empty lists become one that the command refuses. */
export function siteOption({ reach, sites, domains }: FormValues): string[] {
  if (reach !== 'named') return []
  return wordsIn(sites).length + wordsIn(domains).length > 0 ? wordsIn(sites) : [sites ?? '']
}

const valueIn = ({ target }: Event): string => (target as HTMLSelectElement).value

/** With `domains`, it also has a field for them. */
export function SiteFields({
  sites = 'all',
  domains,
  isOnlyNamed,
}: Partial<Reach> & { readonly isOnlyNamed?: boolean }) {
  const [isNamed, setNamed] = useState(sites !== 'all')
  const [typedDomains, setTypedDomains] = useState(domains?.join(', '))
  const choices = [
    ['all', 'All current and future sites'],
    ['named', domains ? 'Only some sites or domains' : 'Only some sites'],
  ] as const
  return (
    <>
      <div hidden={isOnlyNamed} onInput={event => setNamed(valueIn(event) === 'named')}>
        <Field label="For" name="reach" choices={choices} value={isNamed ? 'named' : 'all'} />
      </div>
      {isNamed && (
        <Field
          label="Sites"
          name="sites"
          value={sites === 'all' ? '' : sites.join(', ')}
          placeholder="shop, blog"
          hint="Includes the domains that were added on their pages, but no other domain that shows them."
          required={wordsIn(typedDomains).length === 0}
        />
      )}
      {isNamed && domains && (
        <div onInput={event => setTypedDomains(valueIn(event))}>
          <Field
            label="Domains"
            name="domains"
            value={typedDomains}
            placeholder="example.com"
            hint="Their DNS records, without a right to an existing site. A publisher can still create sites."
          />
        </div>
      )}
    </>
  )
}

interface RoleFieldsProps {
  readonly roles: readonly MemberRole[]
  readonly present?: ListedMember
}

export function RoleFields({ roles, present }: RoleFieldsProps) {
  const [role, setRole] = useState(present?.role ?? roles[0]!)
  const choices = roles.map(one => [one, capitalized(one)] as const)
  return (
    <>
      <div onInput={event => setRole(valueIn(event) as MemberRole)}>
        <Field label="Role" name="role" choices={choices} value={role} hint={roleHints[role]} />
      </div>
      {(role === 'publisher' || role === 'viewer') && (
        <SiteFields sites={present?.sites} domains={present?.domains ?? []} />
      )}
    </>
  )
}

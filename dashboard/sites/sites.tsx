// The visitor's sites: publish one, and look at each.

import { useCallback, useEffect, useState } from 'preact/hooks'
import { neverExpires } from '../../base/text/name-expiry.ts'
import type { EdgeOverview } from '../../client/dashboard/edge-summaries.ts'
import type { OwnSite } from '../../client/own-sites.ts'
import { ask } from '../api.ts'
import { dayText } from '../format-text.ts'
import { isSite } from '../network-source.ts'
import { SignInButton } from '../wallet/sign-in.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { Publish } from './publish.tsx'
import { SiteDetails } from './site-details.tsx'

export function Sites({ edges }: { readonly edges: readonly EdgeOverview[] }) {
  const { visitor } = useVisitor()
  if (visitor !== undefined) return <OwnSites address={visitor.address} edges={edges} />
  return (
    <section class="invitation">
      <h2>Your sites</h2>
      {isSite ? (
        <p>
          Publishing needs a program on your computer: <code>inxt dashboard</code> opens this page with your
          sites, and <code>inxt publish FOLDER NAME</code> works without a page.
        </p>
      ) : (
        <>
          <p>Sign in with a wallet to publish a folder as a site, and to see the sites that you have.</p>
          <SignInButton isMain />
        </>
      )}
    </section>
  )
}

interface OwnSitesProps {
  readonly address: string
  readonly edges: readonly EdgeOverview[]
}

function OwnSites({ address, edges }: OwnSitesProps) {
  const [sites, setSites] = useState<readonly OwnSite[]>()
  const [problem, setProblem] = useState('')
  const [selected, select] = useState<string>()
  const refresh = useCallback((): void => {
    ask<OwnSite[]>('/sites', { owner: address }).then(
      found => {
        setSites(found)
        setProblem('')
      },
      (error: Error) => setProblem(error.message),
    )
  }, [address])
  useEffect(refresh, [refresh])
  const site = sites?.find(({ name }) => name === selected)
  return (
    <div class="grid">
      <section class="wide">
        <h2>Publish a site</h2>
        <Publish
          onPublished={name => {
            select(name)
            refresh()
          }}
        />
      </section>
      <section class="wide">
        <h2>Your sites</h2>
        {problem && (
          <p class="problem" role="alert">
            {problem}
          </p>
        )}
        {!sites && !problem && <p class="none">Reading your names from the chain…</p>}
        {sites?.length === 0 && <p class="none">This account has no sites yet.</p>}
        {sites && sites.length > 0 && <SiteList sites={sites} selected={selected} select={select} />}
      </section>
      {site && <SiteDetails key={site.name} site={site} edges={edges} onChange={refresh} />}
    </div>
  )
}

interface SiteListProps {
  readonly sites: readonly OwnSite[]
  readonly selected: string | undefined
  readonly select: (name: string) => void
}

function SiteList({ sites, selected, select }: SiteListProps) {
  return (
    <table>
      <thead>
        <tr>
          <th>Site</th>
          <th>State</th>
          <th>Registered until</th>
          <th class="optional">Domains</th>
        </tr>
      </thead>
      <tbody>
        {sites.map(({ name, isOwner, expiresAt, cid, domains }) => (
          <tr key={name} class={name === selected ? 'selected' : ''}>
            <td>
              <button
                type="button"
                class="link"
                aria-pressed={name === selected}
                onClick={() => select(name)}
              >
                {name}
              </button>
              {!isOwner && <span class="soft"> you may publish it</span>}
            </td>
            <td class={expiresAt < Date.now() ? 'bad' : cid ? 'good' : 'soft'}>
              {expiresAt < Date.now() ? 'expired' : cid ? 'live' : 'no site'}
            </td>
            <td>{neverExpires(expiresAt) ? 'no end' : dayText(expiresAt)}</td>
            <td class="optional">{domains.join(', ')}</td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}

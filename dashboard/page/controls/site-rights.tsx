// What the visitor may do with the site on the page. It only decides what is shown: the edges and the chain check.

import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import type { AccountSite } from '../../overviews/site-pages.ts'

export type SiteAction = AccountSite['actions'][number]

/** Undefined outside a site's page. */
export const SiteRights = createContext<readonly SiteAction[] | undefined>(undefined)

export function useMay(action: SiteAction | undefined): boolean {
  const actions = useContext(SiteRights)
  return action === undefined || actions === undefined || actions.includes(action)
}

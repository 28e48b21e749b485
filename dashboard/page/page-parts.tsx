// What the features add to the page. The `pages.tsx` of a feature exports these members.

import type { FunctionComponent } from 'preact'
import type { OperationName, ResultOf } from '../server/operations/all-operations.ts'
import type { IconName } from './controls/icon.tsx'
import type { SiteAction } from './controls/site-rights.tsx'
import type { SiteProps } from './sites/site-state.tsx'

export interface FeaturePages {
  /** Entries of the main menu, by their route. */
  readonly pages?: Readonly<Record<string, MainPage>>
  /** Tabs with a lower position come first. */
  readonly siteParts?: readonly (SitePart & { readonly position: number })[]
}

interface MainPage {
  readonly title: string
  readonly network: 'private' | 'open'
  readonly Page: FunctionComponent
}

/** A tab of a site's page. Parts with the same name share their tab. */
export interface SitePart {
  /** The route, and the icon. */
  readonly name: IconName
  readonly title: string
  readonly Part: FunctionComponent<SiteProps>
  /** Permission needed to see the part, unless it shows public data. */
  readonly needs?: SiteAction
  /** What "More" says about a part that has a tab only if the site uses it. */
  readonly offer?: string
  readonly findUse?: (find: FindUse, site: SiteProps['site']) => Promise<void>
}

/** Runs an operation on the site, and shows the tabs of `parts` if its result shows that they are used. */
export type FindUse = <Name extends OperationName>(
  parts: readonly string[],
  name: Name,
  showsUse: (result: ResultOf<Name>) => boolean,
) => Promise<void>

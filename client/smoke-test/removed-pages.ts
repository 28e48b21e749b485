// Finds the pages that had visitors and that a version no longer has.

import { counted } from '../../base/text/counted.ts'
import { isHashed } from '../../edge/sites/file-cache-control.ts'
import { findMissingPages, type VersionFiles } from '../../edge/sites/missing-pages.ts'
import { isAsset } from '../../edge/sites/smoke-test-paths.ts'
import type { VisitedPage } from '../../services/publish/api/smoke-test.ts'
import type { Page } from './choose-pages.ts'

export interface RemovedPage extends Page {
  /** Successful requests today and yesterday (UTC). */
  readonly requests: number
}

const namedMax = 10

/** Scripts, images and fingerprinted files come and go with every build. */
export const withoutAssets = (visited: readonly VisitedPage[]): VisitedPage[] =>
  visited.filter(({ path }) => !isAsset(path) && !isHashed(path.split('/').slice(1)))

/** Throws the Faults of `files`. */
export function findRemovedPages(
  files: VersionFiles,
  visited: readonly VisitedPage[],
): Promise<VisitedPage[]> {
  return findMissingPages(files, withoutAssets(visited))
}

/** Lists each path once, with the requests at all hosts of the site, and the most requested one first. */
export function summed(pages: readonly VisitedPage[]): RemovedPage[] {
  return [...Map.groupBy(pages, ({ path }) => path)]
    .map(([path, alike]) => ({
      host: alike[0]!.host,
      path,
      requests: alike.reduce((sum, { requests }) => sum + requests, 0),
    }))
    .sort((a, b) => b.requests - a.requests)
}

export function removedPagesText(pages: readonly RemovedPage[]): string {
  const named = pages
    .slice(0, namedMax)
    .map(({ path, requests }) => `${path} (${counted(requests, 'request')})`)
  const others = pages.length > namedMax ? ` and ${pages.length - namedMax} more` : ''
  return (
    `This version removes ${counted(pages.length, 'page')} that had visitors since yesterday: ` +
    `${named.join(', ')}${others}. To send them elsewhere instead of answering 404, add rules to _redirects.`
  )
}

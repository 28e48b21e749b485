// One visit of a site. Resolvers shuffle addresses and not all clients try a second one, so every address must serve.

import { suffix } from '../../bed/open-network.ts'
import { type Browser, lookUp, pageText } from '../../harness/visitor.ts'
import { apiBody, apiPath } from './api-origin.ts'
import { contentOf, type Site } from './publisher.ts'

export interface Visit {
  readonly site: Site
  readonly path: string
  readonly scheme: 'http' | 'https'
}

/** Returns what went wrong, with one entry for each address. */
export async function visitThrough(resolver: string, browser: Browser, visit: Visit): Promise<string[]> {
  let addresses: string[]
  try {
    addresses = await lookUp(resolver, `${visit.site.name}.${suffix}`, 'A')
  } catch (error) {
    return [`the resolver ${resolver} fails with ${(error as NodeJS.ErrnoException).code}`]
  }
  if (addresses.length === 0) return [`the resolver ${resolver} has no address`]
  const failures = await Promise.all(addresses.map(address => visitAt(address, browser, visit)))
  return failures.filter(failure => failure !== undefined)
}

/** Returns what went wrong. A version is stale if a newer one was confirmed before the request. */
export async function visitAt(
  address: string,
  browser: Browser,
  { site, path, scheme }: Visit,
): Promise<string | undefined> {
  const { name, confirmed } = site
  try {
    const load = (by: Visit['scheme']) =>
      browser.load(address, `${name}.${suffix}`, `/${path.replace('index.html', '')}`, by)
    let page = await load(scheme)
    if (scheme === 'http' && [301, 308].includes(page.status)) page = await load('https')
    if (page.status !== 200) return `${address} answers with ${pageText(page)}`
    if (path === apiPath) return `${page.body}` === apiBody ? undefined : `${address} sends wrong bytes`
    for (let version = site.attempted; version > 0; version--)
      if (page.body.equals(contentOf(name, version, path)))
        return version < confirmed
          ? `${address} serves version ${version} instead of ${confirmed}`
          : undefined
    return `${address} sends wrong bytes`
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    return `${address} fails by ${scheme}: ${code ?? message}`
  }
}

// Requests pages of a new version as a visitor does.

import type { Publication, PublishRequest } from './publish.ts'
import { requestStartPage, type StartPage } from './start-page.ts'

export interface RequestedPages {
  readonly startPage?: StartPage
  /** A visitor without credentials gets this answer for one of the guarded files. */
  readonly guardedPage?: StartPage & { readonly path: string }
}

/** The edge that received the upload is asked, so that no other one fetches the site for these requests. */
export async function requestPages(
  { network }: PublishRequest,
  { urls: [url], holders, serverCode }: Pick<Publication, 'urls' | 'holders' | 'serverCode'>,
): Promise<RequestedPages> {
  const edge = network.edges.find(({ address }) => address === holders[0])
  if (edge === undefined || url === undefined) return {}
  const { hostname, search } = new URL(url)
  const request = (path: string) => requestStartPage(edge, hostname, path, search.slice(1))
  const startPage = await request('/')
  const path = serverCode?.guardedPath
  if (path === undefined) return { startPage }
  return {
    startPage,
    guardedPage: { path, ...(path === '/' ? startPage : await request(path)) },
  }
}

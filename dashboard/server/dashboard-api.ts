// The HTTP interface of the dashboard. On an open network, these routes need no sign-in; visitor-api.ts has the others.
//
//   GET /                          the page; its other files have their names
//   GET /network                   the edges in short
//   GET /why?name=&client=         which edges DNS names for a client
//   GET /site-page?owner=&search=&first=&top=  a page of an account's sites, with those in `top` first
//   GET /own-site?owner=&name=     one of them
//   GET /publications?names=       when each of these sites was last published
//   GET /domain?name=&owner=       what is missing until a domain shows a site

import { utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { readAs } from '../../base/io/key-proofs.ts'
import type { Network } from '../../client/network/network-profile.ts'
import type { Dashboard } from '../../daemon/admin/admin.ts'
import { isFromOtherPage } from '../../edge/cross-origin-check.ts'
import { errorJson, faultJson, json } from '../../edge/json-response.ts'
import {
  bytesResponse,
  fieldValue,
  type Handler,
  type IngressRequest,
  type IngressResponse,
  withLength,
} from '../../edge/semantics/message.ts'
import type { DashboardOptions } from './dashboard-options.ts'
import { answerForDevnet } from './devnet-api.ts'
import { openFeatureReads } from './feature-routes.ts'
import { NetworkAnswers } from './network-api.ts'
import { fileFields, fileResponse, type PageFiles } from './page-files.ts'
import { nobody } from './sign-in.ts'
import { VisitorRoutes } from './visitor-api.ts'

export type { Dashboard }

const signInPaths = ['/sign-in/text', '/sign-in', '/do/join', '/wallet', '/sign-out']
/** Routes that use the wallet of this machine. */
const localSignInPaths = ['/local-wallet', '/sign-in/local']
/** Routes whose answers every edge gives to unauthenticated clients too. */
const publicPaths = ['/network', '/why']

export function createDashboard(
  findNetwork: () => Promise<Network>,
  options: DashboardOptions,
  files: PageFiles,
): Dashboard {
  const network = new NetworkAnswers(findNetwork, options)
  const added = openFeatureReads(options)
  const localPaths = [...localSignInPaths, ...Object.keys({ ...added.json, ...added.csv })]
  const visitor = new VisitorRoutes(findNetwork, options, network, added.forget)

  type Read = (parameters: Readonly<Record<string, string>>, now: number) => Promise<unknown>
  const reads: Readonly<Record<string, Read>> = {
    '/network': async (_, now) => ({
      ...(await network.edges(now)),
      ...(options.devnet && { isDevnet: true }),
    }),
    '/why': parameters => network.why(parameters),
    '/site-page': ({ owner = '', search = '', first = '', top = '' }) =>
      network.sitePage(owner, search, first, top.split(',')),
    '/own-site': ({ owner = '', name = '' }) => network.ownSite(owner, name),
    '/publications': ({ names }) => network.publications(names?.split(',') ?? []),
    '/domain': ({ name = '', owner = '' }) => network.domain(name, owner),
    ...added.json,
  }

  const handle = async (request: IngressRequest): Promise<IngressResponse> => {
    const url = new URL(request.target, 'http://localhost')
    const { pathname } = url
    if (signInPaths.includes(pathname)) return answer(request, url)
    // This process reads with the key of its machine, which may see more than the visitor.
    if (options.isTeamAddress) {
      const limitedMember = await visitor.requireMember(request)
      if (localPaths.includes(pathname))
        throw new Fault('access/denied', `${pathname} is not served at the address of a team.`)
      return readAs(limitedMember, () => answer(request, url))
    }
    if (localSignInPaths.includes(pathname) || files.has(pathname)) return answer(request, url)
    const view = await visitor.viewOf(request)
    const isRefused = view === nobody && !publicPaths.includes(pathname)
    return readAs(isRefused ? await visitor.requireMember(request) : view, () => answer(request, url))
  }

  const answer = async (request: IngressRequest, url: URL): Promise<IngressResponse> => {
    const { method, receivedAt: now } = request
    const { pathname } = url
    const parameters = Object.fromEntries(url.searchParams)
    if (method === 'GET' || method === 'HEAD') {
      const file = await fileResponse(files, pathname, fieldValue(request.fields, 'accept-encoding'))
      if (file !== undefined) return file
      if (Object.hasOwn(reads, pathname)) return json(200, await reads[pathname]!(parameters, now))
      if (Object.hasOwn(added.csv, pathname)) {
        const type = ['Content-Type', 'text/csv; charset=utf-8'] as const
        return bytesResponse(200, [type, ...fileFields], utf8(await added.csv[pathname]!(parameters)))
      }
    }
    const forDevnet = options.devnet && (await answerForDevnet(options.devnet, request, url))
    return forDevnet ?? visitor.answer(request, url)
  }

  const handler: Handler = async request => {
    // At the address of a team, the edge has checked the origin.
    const response =
      !options.isTeamAddress && isFromOtherPage(request.fields)
        ? errorJson(403, {
            what: 'only the dashboard page may send this request',
            meaning: 'The request was not carried out.',
            hint: 'Open the address that `inxt dashboard` prints.',
          })
        : await handle(request).catch(error => {
            if (isFault(error)) return faultJson(error)
            throw error
          })
    return withLength(response)
  }
  return { handler, [Symbol.asyncDispose]: () => visitor[Symbol.asyncDispose]() }
}

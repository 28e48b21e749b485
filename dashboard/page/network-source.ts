// Where the page gets its answers if it is a site of the network and has no server of its own: from edges, and from an
// endpoint of the chain or the browser's wallet (overviews/public-network.ts).

import { publicPath } from '../../base/api/edge.ts'
import type { PublicNetwork as NetworkProfile } from '../../client/network/network-profile.ts'
import { type PageResponse, PublicNetwork } from '../overviews/public-network.ts'
import { type BrowserWallet, watchWallets } from './wallet/browser-wallets.ts'

/** `inxt dashboard --export` names the profile of the network in the page. */
const profilePath = document.querySelector<HTMLMetaElement>('meta[name="inxt-network"]')?.content

/** Whether this page is a site of the network. */
export const isSite = profilePath !== undefined

/** Whether this page is at https://SUFFIX/. Dashboards on loopback have no TLS. */
export const isTeamAddress = !isSite && location.protocol === 'https:'

const timeoutMs = 5000

async function fetchJson<Answer>(url: string, init: RequestInit = {}): Promise<Answer> {
  const response = await fetch(url, { ...init, signal: AbortSignal.timeout(timeoutMs) })
  const answer = (await response.json()) as Answer & { what?: string; hint?: string }
  if (response.ok) return answer
  throw new Error([answer.what, answer.hint].filter(Boolean).join('\n'))
}

/** Rejects if the server at `url` has no such route, as a local resolver or a gateway. */
async function askEdge(url: string): Promise<PageResponse> {
  const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) })
  const isJson = response.headers.get('content-type') === 'application/json'
  if (!isJson || response.status === 404) throw new Error(`${url} is not a route of an edge`)
  return { status: response.status, text: await response.text() }
}

/** Asks the endpoints of the profile in turn, then the wallets in the browser that are on the same chain. */
function chainReader({ rpc, addresses }: NetworkProfile) {
  const providers: BrowserWallet['provider'][] = []
  watchWallets(({ provider }) => void providers.push(provider))
  const askEndpoint = async (url: string, method: string, params: readonly unknown[]): Promise<unknown> => {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params })
    const headers = { 'Content-Type': 'application/json' }
    const answer = await fetchJson<{ result?: unknown; error?: { message?: string } }>(url, {
      method: 'POST',
      headers,
      body,
    })
    if (answer.error !== undefined) throw new Error(answer.error.message ?? 'the endpoint reports an error')
    return answer.result
  }
  return {
    async call(method: string, params: readonly unknown[]): Promise<unknown> {
      for (const url of rpc.split(',')) {
        const result = await askEndpoint(url.trim(), method, params).catch(() => undefined)
        if (result !== undefined) return result
      }
      for (const provider of providers) {
        const chainId = Number(await provider.request({ method: 'eth_chainId' }))
        if (chainId === addresses.chainId) return provider.request({ method, params })
      }
      throw new Error(
        'No endpoint of the chain answers this page.\nInstall a wallet that knows the chain. Or use `inxt dashboard`.',
      )
    },
  }
}

/** Edges have certificates only for names, so a page loaded over HTTPS can query only the edge that served it. */
const canAskEdges = location.protocol === 'http:'

let opened: Promise<PublicNetwork> | undefined

async function open(): Promise<PublicNetwork> {
  const profile = await fetchJson<NetworkProfile>(profilePath!)
  const askAt = (address: string, port: number, target: string): Promise<PageResponse> =>
    askEdge(`http://${address.includes(':') ? `[${address}]` : address}:${port}${target}`)
  return new PublicNetwork({
    suffix: profile.addresses.suffix,
    addresses: profile.addresses,
    rpc: chainReader(profile),
    async askAny(target) {
      try {
        return await askEdge(target.replace(/^\/inxt/, publicPath))
      } catch (error) {
        // A local resolver or a gateway sent the page.
        if (!canAskEdges || profile.edges.length === 0) throw error
        return Promise.any(profile.edges.map(edge => askAt(edge.address, edge.httpPort, target)))
      }
    },
    askEdge: canAskEdges
      ? ({ addresses, httpPort }, target) => askAt(addresses[0]!, httpPort, target)
      : undefined,
  })
}

/** Rejects for what only `inxt dashboard` can answer. */
export async function askNetwork(path: string, query: URLSearchParams): Promise<unknown> {
  opened ??= open()
  opened.catch(() => (opened = undefined))
  const network = await opened
  const now = Math.floor(Date.now() / 1000)
  if (path === '/network') return network.edges()
  if (path === '/why') return network.why(query)
  const read = network.reads.get(path)
  if (read) return read(query, now)
  throw new Error('This page is a site of the network.\nUse `inxt dashboard` for this.')
}

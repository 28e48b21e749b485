// Questions of the page to its own server (cli/dashboard/dashboard-api.ts), or to the network if it has none.

import { askNetwork, isSite } from './network-source.ts'

const tokenKey = 'inxt-token'

/** The token of the visitor who signed in. It ends with the tab. */
export const token = {
  read: (): string | null => sessionStorage.getItem(tokenKey),
  store: (value: string): void => sessionStorage.setItem(tokenKey, value),
  remove: (): void => sessionStorage.removeItem(tokenKey),
}

export const endedText = isSite
  ? 'No edge answers this page. Check your connection.'
  : 'The program that serves this page has ended. Start it again.'

/** `fetch` rejects with a TypeError if no server answers. */
function explain(error: unknown): never {
  throw error instanceof TypeError ? new Error(endedText) : error
}

/** Rejects with the code and two lines of the server's error: what happened, and what to try. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers)
  const known = token.read()
  if (known !== null) headers.set('Authorization', `Bearer ${known}`)
  const response = await fetch(path, { ...init, headers }).catch(explain)
  if (response.ok) return response
  const sent = await response
    .json()
    .catch(() => ({ what: `The server answers with status ${response.status}.` }))
  const { code, what, hint } = sent as { code?: string; what?: string; hint?: string }
  throw Object.assign(new Error([what, hint].filter(Boolean).join('\n')), { code })
}

export async function ask<Answer>(
  path: string,
  query: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const parameters = new URLSearchParams(query)
  if (isSite) return (await askNetwork(path, parameters).catch(explain)) as Answer
  return (await (await request(`${path}?${parameters}`)).json()) as Answer
}

export async function send<Answer>(path: string, fields: object = {}): Promise<Answer> {
  return (await (await request(path, { method: 'POST', body: JSON.stringify(fields) })).json()) as Answer
}

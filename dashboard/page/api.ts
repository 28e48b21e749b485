// Requests of the page to its own server (server/dashboard-api.ts), or to the network if it has none.

import { homeEdgeField } from '../../services/team/api.ts'
import { addressOf, signText } from '../overviews/key-signatures.ts'
import { askNetwork, isSite, isTeamAddress } from './network-source.ts'
import { keepSession, type Pass, readSession } from './wallet/session.ts'

/** `code` is that of a Fault. */
export type ActionError = Error & { readonly code?: string | undefined }

export const endedText =
  isSite || isTeamAddress
    ? 'No edge answers this page. Check your connection.'
    : 'The program that serves this page has exited. Start it again.'

/** `fetch` rejects with a TypeError if no server answers. */
function explain(error: unknown): never {
  throw error instanceof TypeError ? new Error(endedText) : error
}

async function requestWith({ token, home }: Pass, path: string, init: RequestInit): Promise<Response> {
  const headers = {
    ...(token && { authorization: `Bearer ${token}` }),
    ...(home && { [homeEdgeField]: home }),
  }
  const credentials = isTeamAddress ? 'omit' : 'same-origin'
  const response = await fetch(path, { ...init, headers, credentials }).catch(explain)
  if (response.ok) return response
  const sent = await response
    .json()
    .catch(() => ({ what: `The server answers with status ${response.status}.` }))
  const { code, what, hint } = sent as { code?: string; what?: string; hint?: string }
  throw Object.assign(new Error([what, hint].filter(Boolean).join('\n')), { code })
}

export const posting = (fields: object): RequestInit => ({ method: 'POST', body: JSON.stringify(fields) })

/** Signs in with a signature. With an invitation, a key that is not yet a member gets a pass for joining. */
export async function proveKey(
  key: string,
  invitation?: string,
): Promise<Pass & { readonly isRemoved?: boolean }> {
  const prompt = await requestWith({}, '/sign-in/text', posting({ address: addressOf(key) }))
  const home = prompt.headers.get(homeEdgeField) ?? undefined
  const { nonce, text } = await prompt.json()
  const answer = { nonce, signature: signText(key, text), invitation, hasPageKey: true }
  return { ...(await (await requestWith({ home }, '/sign-in', posting(answer))).json()), home }
}

let renewal: Promise<void> | undefined

async function renew(key: string): Promise<void> {
  const pass = await proveKey(key).catch((error: ActionError) => {
    if (error.code !== 'access/denied') throw new Error(error.message)
  })
  if (readSession().key === key) keepSession(pass ? { ...readSession(), ...pass } : {})
}

/** Rejects with an ActionError. A member's sign-in is renewed if its server has restarted or is gone. */
export async function request(path: string, init: RequestInit = {}): Promise<Response> {
  const used = readSession()
  try {
    return await requestWith(used, path, init)
  } catch (error) {
    if ((error as ActionError).code !== 'wallet/refused' || used.key === undefined) throw error
    if (readSession().token === used.token)
      await (renewal ??= renew(used.key).finally(() => (renewal = undefined)))
    if (readSession().key !== used.key) throw error
    return requestWith(readSession(), path, init)
  }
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
  return (await (await request(path, posting(fields))).json()) as Answer
}

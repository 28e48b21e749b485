// Runs actions of a dashboard over HTTP, and answers their requests for signatures and consent as its page does.

import { type ActionEvent, signMethod } from '../dashboard/overviews/action-events.ts'
import { signDigest } from '../dashboard/overviews/key-signatures.ts'

export interface SignedIn {
  readonly token: string
  /** The private key of a member who has signed in with it. */
  readonly key?: string | undefined
}

/** Resolves when the action has begun. `text` has its events, or the refusal. */
export async function startAction(
  dashboard: string,
  { token, key }: SignedIn,
  name: string,
  fields: object,
): Promise<{ readonly text: Promise<string> }> {
  const headers = { authorization: `Bearer ${token}` }
  const post = (path: string, body: object) =>
    fetch(new URL(path, dashboard), { method: 'POST', headers, body: JSON.stringify(body) })
  const response = await post(`/do/${name}`, fields)
  async function follow(): Promise<string> {
    let text = ''
    let handled = 0
    for await (const part of response.body!.pipeThrough(new TextDecoderStream())) {
      text += part
      const lines = text.split('\n').slice(handled, -1)
      handled += lines.length
      for (const line of lines.filter(one => one.startsWith('{"wallet":'))) {
        const { id, method, params } = (JSON.parse(line) as Extract<ActionEvent, { wallet: object }>).wallet
        const result = method === signMethod ? signDigest(key!, `${params[0]}`) : true
        await (await post('/wallet', { id, result })).text()
      }
    }
    return text
  }
  return { text: follow() }
}

/** Returns the result or the error. */
export async function lastEventOf(...action: Parameters<typeof startAction>): Promise<ActionEvent> {
  const { text } = await startAction(...action)
  return JSON.parse((await text).trim().split('\n').at(-1)!)
}

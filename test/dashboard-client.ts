// A page of the dashboard without a browser: signs in with a wallet, and lets it answer the requests of actions.

import assert from 'node:assert/strict'
import type { ActionEvent } from '../dashboard/overviews/action-events.ts'
import type { Dashboard } from '../dashboard/server/dashboard-api.ts'
import type { IngressRequest } from '../edge/semantics/message.ts'
import type { Wallet } from '../registry-contract/io/wallet/wallet.ts'
import { answerAsWallet } from './e2e/browser-wallet.ts'

export interface DashboardClient {
  get(target: string): Promise<string>
  post(target: string, fields: object): Promise<{ readonly status: number; readonly text: string }>
  signIn(wallet: Wallet): Promise<void>
  /** Signs in with the wallet file of the dashboard's machine. */
  signInLocally(passphrase: string): Promise<void>
  /** Returns the last event of the action. */
  act(wallet: Wallet, name: string, fields: object): Promise<ActionEvent>
}

export function createDashboardClient({ handler }: Dashboard): DashboardClient {
  let token = ''
  const ask = async (method: string, target: string, content = ''): Promise<Response> => {
    const fields = [
      ['Host', '127.0.0.1:5390'],
      ['Authorization', `Bearer ${token}`],
    ]
    const { signal } = new AbortController()
    const body = new Blob([content]).stream()
    const request = {
      method,
      target,
      fields,
      body,
      signal,
      receivedAt: Date.now(),
    } as unknown as IngressRequest
    const { status, body: answer } = await handler(request)
    return new Response(answer as ConstructorParameters<typeof Response>[0], { status })
  }
  const post: DashboardClient['post'] = async (target, fields) => {
    const response = await ask('POST', target, JSON.stringify(fields))
    return { status: response.status, text: await response.text() }
  }
  return {
    post,
    async get(target) {
      const response = await ask('GET', target)
      const text = await response.text()
      assert.equal(response.status, 200, `${target}: ${text}`)
      return text
    },
    async signIn(wallet) {
      const { address } = wallet
      const { nonce, text } = JSON.parse((await post('/sign-in/text', { address })).text)
      const answer = await post('/sign-in', { nonce, signature: await wallet.sign(text) })
      token = JSON.parse(answer.text).token
    },
    async signInLocally(passphrase) {
      token = JSON.parse((await post('/sign-in/local', { passphrase })).text).token
    },
    async act(wallet, name, fields) {
      const { body } = await ask('POST', `/do/${name}`, JSON.stringify(fields))
      let last: ActionEvent | undefined
      for await (const line of body!.pipeThrough(new TextDecoderStream())) {
        for (const text of line.trim().split('\n')) last = JSON.parse(text) as ActionEvent
        if (last === undefined || !('wallet' in last)) continue
        const { id, method, params } = last.wallet
        await post('/wallet', { id, ...(await answerAsWallet(wallet, method, params)) })
      }
      return last!
    },
  }
}

// Calls a webhook or a heartbeat. The URL is a secret, and errors of sockets quote its host, so only their codes are
// passed on.

import type { HttpClient } from '../../../base/io/http-client.ts'
import { NotPublic } from '../../../base/io/public-address.ts'
import { retryAfterMs } from '../../../edge/acme/acme-session.ts'
import type { WebhookRequest } from '../webhook-request.ts'
import type { Failure } from './notifier.ts'

const limits = { totalMs: 8000, bytesMax: 65_536 }
const pauseMsMax = 6 * 3_600_000
/** Discord hands out URLs without a version. Before v8, its Retry-After counts milliseconds (discord-api-docs#2360). */
const earlyDiscordPath = /^\/api(\/v[67])?\/webhooks\/\d+\//

/** Sends a GET if `request` is absent. Returns undefined on success. */
export async function callReceiver(
  client: Pick<HttpClient, 'request'>,
  url: string,
  request?: WebhookRequest,
): Promise<Failure | undefined> {
  try {
    const headers = { 'user-agent': 'inxt', connection: 'close', ...request?.headers }
    const options = { ...limits, ...(request && { method: 'POST' as const, body: request.body }), headers }
    const response = await client.request(url, options)
    if (response.status >= 200 && response.status < 300) return undefined
    const scale = earlyDiscordPath.test(new URL(url).pathname) ? 1000 : 1
    const pause = retryAfterMs({ ...response, body: '' }, Date.now(), scale * pauseMsMax)
    return {
      why: `it answered with status ${response.status}`,
      isAnswered: true,
      retryAfterMs: pause && pause / scale,
    }
  } catch (error) {
    if (error instanceof NotPublic)
      return { why: 'its address is neither public nor in origin.privateNetworks', isAnswered: false }
    const { code } = error as { code?: unknown }
    const why = typeof code === 'string' ? `the request failed with ${code}` : 'it gave no complete answer'
    return { why, isAnswered: false }
  }
}

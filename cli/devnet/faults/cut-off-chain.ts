// Fails every request of this edge to the chain, and tells the devnet which edges attest a block for it meanwhile.

import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { attesterApi } from '../../../services/names/api/attester.ts'
import type { Attestation } from '../ipc-message.ts'

const channel = 'http.client.request.created'

export function cutOffChain(rpc: string): () => void {
  const chainHost = new URL(rpc).host
  const intercept = (message: unknown): void => {
    const { request } = message as { request: ClientRequest }
    if (request.getHeader('host') === chainHost) request.destroy(new Error('the devnet has cut the link'))
    else if (request.path.startsWith(`${attesterApi.view.path}?`))
      request.once('response', response => reportAttestation(request, response))
  }
  subscribe(channel, intercept)
  return () => unsubscribe(channel, intercept)
}

function reportAttestation({ host, path }: ClientRequest, response: IncomingMessage): void {
  const query = new URLSearchParams(path.slice(path.indexOf('?')))
  if (!query.has('block')) return
  const attestation: Attestation = {
    attester: host,
    key: `${query.get('key')}`,
    block: Number(query.get('block')),
  }
  let body = ''
  response.on('data', chunk => {
    body += chunk
  })
  response.on('end', () => {
    if (body.includes('"hash":') && process.connected) process.send?.(attestation)
  })
}

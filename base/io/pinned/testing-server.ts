// A test helper: a server of Node.js that proves a key as an edge does.

import { generateKeyPairSync } from 'node:crypto'
import type { RequestListener } from 'node:http'
import { createServer } from 'node:https'
import { keyCertificate, keyText, pinnedProtocol } from './key-certificate.ts'

export function createPinnedServer(
  listener: RequestListener,
  identity = generateKeyPairSync('ed25519').privateKey,
) {
  const { chain: cert, key } = keyCertificate(identity)
  const server = createServer({ cert, key, ALPNProtocols: [pinnedProtocol] }, listener)
  return Object.assign(server, { peerKey: keyText(identity) })
}

// The parts of the client for Kubernetes that an edge uses. Its own declarations of them import those of all kinds of
// objects, which makes the type check several times slower. tsconfig.json maps both modules to this file.

import type { RequestOptions } from 'node:https'

export class KubeConfig {
  loadFromFile(file: string): void
  loadFromCluster(): void
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string } | null
  applyToHTTPSOptions(options: RequestOptions): Promise<void>
}

export interface ChannelSocket {
  send(bytes: Uint8Array, done: (error?: Error) => void): void
  once(event: 'close', action: (code: number) => void): void
  pause(): void
  resume(): void
  terminate(): void
}

export class WebSocketHandler {
  constructor(config: KubeConfig)
  /** The connection stays open while `onBytes` returns true. */
  connect(
    path: string,
    onText: null,
    onBytes: (channel: number, bytes: Buffer) => boolean,
  ): Promise<ChannelSocket>
}

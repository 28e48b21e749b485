// The start of the URLs at which an edge answers plain HTTP.

import type { EdgeEndpoint } from '../base/io/edge-client.ts'
import { listenAddressText } from '../base/io/listen.ts'

export function edgeOrigin({ address, httpPort }: EdgeEndpoint): string {
  return `http://${listenAddressText({ address, port: httpPort })}`
}

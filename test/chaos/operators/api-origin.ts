// The origin to which the sites pass their API. It runs on the hub of the test bed.

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { Testbed } from '../../bed/testbed.ts'
import type { SiteFile } from '../sites.ts'

export const originPort = 8090
export const apiPath = 'api/orders'
export const apiBody = 'no orders'

/** Settings with which edges may contact the origin. */
export const originSettings = (bed: Testbed): string[] => [
  `origin.privateNetworks=${bed.hub}/32`,
  `origin.ports=${originPort}`,
]

export const apiRule = (bed: Testbed): SiteFile => ({
  path: '_redirects',
  bytes: Buffer.from(`/api/* http://${bed.hub}:${originPort}/:splat 200\n`),
})

export async function startOrigin(bed: Testbed, stack: AsyncDisposableStack): Promise<void> {
  const origin = createServer((_, response) => response.setHeader('Cache-Control', 'no-store').end(apiBody))
  await once(origin.listen(originPort, bed.hub), 'listening')
  stack.defer(() => origin.close().closeAllConnections())
}

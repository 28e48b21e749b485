// Where the edge of this server has its data and its settings, unless options say otherwise.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { EdgeOptions } from './edge-settings.ts'

/** deploy/systemd/inxt-edge.service runs the edge as this user and group, with these paths. */
export const service = {
  user: 'inxt',
  data: '/var/lib/inxt',
  config: '/etc/inxt/edge.json',
  dropIns: '/etc/systemd/system/inxt-edge.service.d',
} as const

/** Completes the options with the settings in the data folder, or with the paths of the service. */
export function withUsualPaths<Options extends EdgeOptions>(options: Options): Options {
  // With --foreground, as in a container, the settings are in the data folder.
  const hasEdge = [service.config, join(service.data, 'edge.json')].some(existsSync)
  const data = options.data ?? (hasEdge ? service.data : undefined)
  const candidates: string[] = data === service.data ? [service.config] : []
  if (data !== undefined) candidates.push(join(data, 'edge.json'))
  const config = options.config ?? candidates.find(file => existsSync(file))
  return Object.assign({}, options, data && { data }, config && { config })
}

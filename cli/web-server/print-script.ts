// `inxt edge behind` and `inxt edge in-front-of`: print the script that lets an edge share a server with a web server.

import { existsSync } from 'node:fs'
import { Fault } from '../../base/fault.ts'
import { withUsualPaths } from '../../client/server/usual-paths.ts'
import { settingDefinitions } from '../../config/all-settings.ts'
import { behind, type WebServer } from '../../config/web-server.ts'
import { printLine } from '../../daemon/io/stdout.ts'
import { readSettingsFile } from '../commands/edge/settings-file.ts'
import { printJson, printWarning } from '../terminal.ts'
import { behindCaddy } from './caddy-script.ts'
import { behindNginx, inFrontOfNginx } from './nginx-scripts.ts'
import { readNginxSetup } from './nginx-sites.ts'
import type { EdgeBehind, Script } from './script.ts'
import { findPrivateAuthorities } from './site-authorities.ts'

interface Options {
  readonly data?: string
  readonly config?: string
  readonly domain?: string
  readonly json: boolean
}

export async function edgeBehind(server: WebServer, options: Options): Promise<void> {
  const edge = await edgeOfServer(options)
  print(server === 'caddy' ? behindCaddy(edge) : behindNginx(await readNginxSetup(), edge), options)
}

export async function edgeInFrontOfNginx(setUp: readonly string[], options: Options): Promise<void> {
  print(await inFrontOfNginx(await readNginxSetup(), findPrivateAuthorities, setUp), options)
}

/** Before the set-up, the edge has the ports that `--behind` will give it. */
async function edgeOfServer(options: Options): Promise<EdgeBehind> {
  const { domain } = options
  if (domain !== undefined && !settingDefinitions['edge.suffix'].pattern.test(domain))
    throw new Fault('input/invalid', `--domain: ${JSON.stringify(domain)} cannot be the suffix of a network`)
  const { config } = withUsualPaths({ ...options, preset: 'internet', set: [] })
  const file = config === undefined ? undefined : await readSettingsFile(config)
  const hasIpv6 = existsSync('/proc/net/if_inet6')
  if (!file?.exists) return { httpPort: behind.httpPort, tlsPort: behind.tlsPort, suffix: domain, hasIpv6 }
  const { 'http.port': httpPort, 'http.tlsPort': tlsPort, 'edge.suffix': suffix } = file.settings
  return {
    httpPort: httpPort === 80 ? behind.httpPort : httpPort,
    tlsPort: tlsPort === 443 ? behind.tlsPort : tlsPort,
    suffix: domain ?? suffix,
    hasIpv6,
  }
}

function print({ text, warnings }: Script, { json }: Options): void {
  for (const warning of warnings) printWarning(warning)
  if (json) printJson({ script: `${text}\n`, warnings })
  else printLine(text)
}

// The listeners of the resolver's gateway, for the sites of a network and for those of ENS.
//
// Each suffix has a certificate authority of its own that can certify nothing else, so a user decides for each whether
// browsers trust it.

import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import type { ListenAddress } from '../../base/io/listen.ts'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import { serveHttp } from '../../edge/io/server.ts'
import { openLocalAuthority } from '../../edge/io/tls/local-authority.ts'
import { fieldValue, type Handler } from '../../edge/semantics/message.ts'
import type { Certificates } from '../../edge/tls/certificate-source.ts'

export interface GatewaySites {
  readonly suffix: string
  readonly handler: Handler
  /** Whether a name below the suffix gets a certificate. */
  readonly serves: (name: string) => boolean
  /** Folder of the certificate authority. */
  readonly authorityFolder: string
}

export interface GatewayAddresses {
  readonly http: ListenAddress
  readonly https: ListenAddress | undefined
}

export interface LocalGateway extends GatewayAddresses {
  /** Browsers must trust these certificates for HTTPS. */
  readonly authorities: readonly { readonly suffix: string; readonly file: string }[]
}

/** The first of `all` also answers for unknown hosts. Faults: net/port-taken, config/*. */
export async function openLocalGateway(
  at: GatewayAddresses,
  all: readonly GatewaySites[],
  { meter, log, stack }: { readonly meter: Meter; readonly log: Log; readonly stack: AsyncDisposableStack },
): Promise<LocalGateway> {
  const indexOf = (host = ''): number => {
    const name = host.toLowerCase().replace(/\.?(:\d+)?$/, '')
    return Math.max(
      0,
      all.findIndex(({ suffix }) => name.endsWith(`.${suffix}`)),
    )
  }
  const ingress: Handler = request => all[indexOf(fieldValue(request.fields, 'host'))]!.handler(request)
  const open = async (address: ListenAddress, certificates?: Certificates): Promise<ListenAddress> => {
    const server = await serveHttp({
      ...address,
      ...(certificates && { secure: { certificates } }),
      ingress,
      meter,
      log,
    })
    stack.defer(() => server.close(0))
    return { ...address, port: server.port }
  }
  const http = await open(at.http)
  if (at.https === undefined) return { http, https: undefined, authorities: [] }
  const opened = await Promise.all(
    all.map(({ suffix, serves, authorityFolder: folder }) =>
      openLocalAuthority({
        folder,
        suffixes: [suffix],
        ownNames: ['localhost'],
        clock: realClock,
        serves,
        log,
      }).catch(error => {
        if (!isFault(error, 'state/broken')) throw error
        log.error({ what: error.message, hint: error.hint }, `the sites of .${suffix} have no HTTPS`)
      }),
    ),
  )
  return {
    http,
    https: await open(at.https, { find: name => opened[indexOf(name)]?.find(name) }),
    authorities: all.map(({ suffix, authorityFolder }) => ({
      suffix,
      file: join(authorityFolder, 'local-authority.pem'),
    })),
  }
}

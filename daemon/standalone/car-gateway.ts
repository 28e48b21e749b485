// `inxt serve car FILE…`: a trustless gateway for CAR files that also serves each root as a site.
//
// `/ipfs/<cid>` returns blocks and CARs on every host name. Pages are at `<cid>.ipfs.localhost`, a name that browsers
// resolve to their own machine (RFC 6761 §6.3), so that no two roots share an origin.

import { CID } from 'multiformats/cid'
import type { Log } from '../../base/io/log.ts'
import type { Meter } from '../../base/meter.ts'
import type { Settings } from '../../config/all-settings.ts'
import { openCarFiles } from '../../content/io/car-files.ts'
import { errorPage } from '../../edge/error-page.ts'
import { createIngress } from '../../edge/ingress.ts'
import { errorJson } from '../../edge/json-response.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { dagsOver } from '../../services/content/gateway-dags.ts'
import { storedContent } from '../../services/content/stored-content.ts'
import { printLine } from '../io/stdout.ts'

export interface CarOptions {
  readonly files: readonly string[]
  readonly settings: Settings
  readonly meter: Meter
  readonly log: Log
  readonly stack: AsyncDisposableStack
}

/** Roots that are printed. */
const printedMax = 16

/** Prints the roots. Throws what `openCarFiles` throws. */
export async function openCarGateway({ files, settings, meter, log, stack }: CarOptions): Promise<Handler> {
  const cars = await openCarFiles(files)
  stack.defer(cars.close)
  for (const root of cars.roots.slice(0, printedMax)) printLine(`root: ${root}`)
  if (cars.roots.length > printedMax) printLine(`and ${cars.roots.length - printedMax} more roots`)
  log.info({ files: files.length, blocks: cars.blocks }, 'the CAR files are indexed')
  const { content } = storedContent(cars, settings['store.memoryBytesMax'])
  return createIngress({
    suffixes: ['localhost'],
    ownHosts: 'others',
    sites: { find: () => 'unknown' },
    content: { ...content, block: cid => cars.get(CID.parse(cid)) },
    routes: {},
    gateway: { dags: dagsOver(cars.get), isServed: root => cars.has(CID.parse(root)) },
    homepage: async ({ target }) =>
      target!.segments.length === 0
        ? errorPage({
            status: 200,
            title: 'This is a trustless gateway',
            what: `It serves ${cars.blocks} blocks from CAR files.`,
            meaning: 'Clients that request content by CID can verify it and need not trust this server.',
            hint: 'Request /ipfs/<cid>?format=raw or ?format=car, or open /ipfs/<cid>/ for pages.',
          })
        : errorJson(404, {
            what: 'There is nothing at this address.',
            meaning: 'All addresses of this server begin with /ipfs/.',
            hint: 'Request /ipfs/<cid>?format=raw or ?format=car.',
          }),
    meter,
  })
}

// The request pipeline of `inxt serve files` in a worker. standalone/site-folder.ts is the main thread's side.

import type { Sites } from '../../edge/dependencies.ts'
import { createIngress } from '../../edge/ingress.ts'
import type { Handler } from '../../edge/semantics/message.ts'
import { openWorkerSecrets } from '../../services/secrets/io/worker-secrets.ts'
import { openThreadCountries } from '../../services/usage/io/country-database.ts'
import { originRulesOf } from '../standalone/folder-origin-rules.ts'
import { accessRates } from './access-rates.ts'
import { openWorkerOrigins } from './origins.ts'
import { refuseFunctions } from './refuse-functions.ts'
import { openWorkerContent } from './worker-content.ts'
import type { WorkerContext } from './worker-context.ts'
import { parts } from './worker-parts.ts'
import { folderVersion } from './worker-setup.ts'

export async function openFolderPipeline(context: WorkerContext): Promise<Handler> {
  const { link, settings, meter } = context
  let site: ReturnType<Sites['find']> = 'empty'
  link.handle(folderVersion, version => {
    site = version
  })
  const { content, variants } = await openWorkerContent(context)
  const { secretsOf } = await openWorkerSecrets(link)
  const functions = (await parts.openWorkerFunctions?.(context)) ?? refuseFunctions(content)
  const { pull } = await openWorkerOrigins(context, {
    isOurs: () => false,
    rules: originRulesOf(settings),
    secretsOf,
  })
  return createIngress({
    suffixes: ['invalid'],
    ownHosts: [],
    routes: {},
    sites: { find: () => site, labelOfDomain: () => 'site' },
    accessRates: await link.call(accessRates, undefined),
    countryOf: (await openThreadCountries(link)).awaited,
    content,
    variants,
    functions,
    secretsOf,
    pull,
    meter,
    hstsS: settings['site.hstsS'],
  })
}

// The secrets and the private files of sites at an edge. Access rules, origins and functions use them.

import { withoutFault } from '../../base/fault.ts'
import { revokeLeases } from '../../base/io/threads/leased-answers.ts'
import { envOf } from '../function-files/load-program.ts'
import { bindingsOf, type FunctionOptions } from '../function-files/options-file.ts'
import type { Host, Service } from '../host.ts'
import type { SharedValues } from '../key-value/key-value.ts'
import { siteFiles } from '../site-files.ts'
import { codeKeyRoutes, readCodeKey } from './code-keys.ts'
import { withGuardedFiles } from './guarded-files.ts'
import { shareSecrets } from './io/worker-secrets.ts'
import { PrivateVersions } from './private-versions.ts'
import { requireAdmitted, secretRoutes } from './secret-routes.ts'
import { createSecretCheck, createSiteSecrets, keepSecretsCurrent, type SiteSecrets } from './site-secrets.ts'

export interface SecretService extends Service {
  readonly store: SiteSecrets
  readonly privateVersions: PrivateVersions
  /** Returns undefined if the live version has no functions, or cannot be read. */
  liveOptions(label: string): Promise<FunctionOptions | undefined>
  /** Whether the live version declares a secret that is not set. */
  lacksSecret(label: string): Promise<boolean>
}

export function openSecrets(host: Host, { values, watch }: SharedValues): SecretService {
  const { sites, peers, tenures } = host
  const secrets = createSiteSecrets(
    values,
    watch,
    createSecretCheck(sites, host.networkId),
    host.date,
    tenures,
  )
  keepSecretsCurrent(host, secrets)
  host.siteRules.onPassword = secrets.reread
  // Secrets depend on the owner of a name, and are read again when an edge returns.
  for (const source of [sites, peers]) source.onChange(() => revokeLeases(secrets.epoch))
  const versions = new PrivateVersions(siteFiles(sites.getBlock), (...key) => readCodeKey(values, ...key))
  const guardedOf = versions.guardedOf.bind(versions)
  const liveOptions = async (label: string) => {
    const root = sites.rootOf(label)
    return root === undefined ? undefined : versions.optionsOf(tenures.keyOf(label), root).catch(withoutFault)
  }
  return {
    store: secrets,
    privateVersions: versions,
    liveOptions,
    async lacksSecret(label) {
      const root = sites.rootOf(label)
      if (root === undefined) return false
      requireAdmitted(host, label)
      const options = await versions.optionsOf(tenures.keyOf(label), root)
      if (options === undefined || options.secrets.length === 0) return false
      return envOf(options, await secrets.reread(label)).missing.length > 0
    },
    siteSecrets: {
      of: label => secrets.of(label),
      withGuardedFiles: content => withGuardedFiles(content, guardedOf),
      share: group => shareSecrets(group, secrets, guardedOf),
    },
    decryptRuleFile: (site, ...file) => versions.ruleFileOf(tenures.keyOf(site), ...file),
    routes: {
      ...secretRoutes(host, secrets, async label => bindingsOf(await liveOptions(label))),
      ...codeKeyRoutes(host, values),
    },
  }
}

// The origins that a served folder may reach. Unlike an edge, it knows the name localhost.

import type { Settings } from '../../config/all-settings.ts'
import { createOriginRules, type OriginRules } from '../../edge/io/origin/origin-rules.ts'

export function originRulesOf(settings: Settings, reachesLocalhost = false): OriginRules {
  const opened = { 'origin.ports': '1-65535', 'origin.privateNetworks': '127.0.0.0/8,::1/128' }
  const configured = { settings: reachesLocalhost ? opened : settings, onReload() {} }
  const { guard, refuses } = createOriginRules(configured, { suffix: 'invalid', isOurs: () => false })
  const resolve: typeof guard.resolve = async host =>
    host === 'localhost' ? ['127.0.0.1', '::1'] : guard.resolve(host)
  return { guard: { ...guard, resolve }, refuses }
}

// The JSON routes of the local resolver, which its page and the `inxt resolver` commands call.

import { accessRoutes } from './access.ts'
import { historyRoutes } from './history.ts'
import { listRoutes } from './lists.ts'
import { ruleChangeRoutes, ruleRoutes } from './rules.ts'
import { settingsRoutes } from './settings.ts'
import { statusRoutes } from './status.ts'

export const resolverApi = {
  ...statusRoutes,
  ...ruleRoutes,
  ...ruleChangeRoutes,
  ...historyRoutes,
  ...listRoutes,
  ...settingsRoutes,
  ...accessRoutes,
}

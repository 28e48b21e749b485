// What the features add to the dashboard's server, beside their operations.

import * as features from '../../features/dashboard.ts'
import type { Action } from './action-context.ts'
import type { DashboardOptions } from './dashboard-options.ts'

type Reads<Answer> = Readonly<Record<string, (query: Readonly<Record<string, string>>) => Promise<Answer>>>

interface DashboardPart {
  readonly actions: Readonly<Record<string, Action>>
  /** Returns GET routes by their path. They may use the wallet of this machine. `forget` follows each action. */
  openReads(options: DashboardOptions): { json: Reads<unknown>; csv: Reads<string>; forget(): void }
}

const parts = Object.values<DashboardPart>(features)
const merged = <T>(tables: Readonly<Record<string, T>>[]) =>
  Object.fromEntries(tables.flatMap(one => Object.entries(one)))

export const featureActions = merged(parts.map(({ actions }) => actions))

export function openFeatureReads(options: DashboardOptions): ReturnType<DashboardPart['openReads']> {
  const all = parts.map(part => part.openReads(options))
  return {
    json: merged(all.map(({ json }) => json)),
    csv: merged(all.map(({ csv }) => csv)),
    forget() {
      for (const one of all) one.forget()
    },
  }
}

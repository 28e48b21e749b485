// Decides when an edge migrates a live database without a request from a publisher (docs/design/stores.md).
//
// A command applies migrations before the name changes. Some deployments cannot: `inxt name set --content`, and a
// printed transaction. Edges finish those, once.

import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import type { FunctionVersion } from '../../../edge/dependencies.ts'
import type { RegisteredSites } from '../../../services/host.ts'
import type { RestorePoint } from '../../../services/key-value/api/database-operations.ts'
import type { DatabaseOptions } from '../../../services/key-value/api/database-options.ts'
import { runOperation } from '../../../services/key-value/api/database-requests.ts'
import { listsName } from '../../../services/key-value/api/undone-migrations.ts'
import {
  applyMigrations,
  type MigrationTarget,
  planMigrations,
  reportMissing,
} from '../../../services/key-value/apply-migrations.ts'

export interface LiveMigrationSources {
  readonly sites: Pick<RegisteredSites, 'rootOf' | 'lastChangeOf'>
  /** Returns the live databases and the log of a site. */
  readonly targetOf: (label: string) => Promise<MigrationTarget>
  /** Returns the databases of a version that have migrations. */
  readonly migrationsOf: (version: FunctionVersion) => Promise<readonly DatabaseOptions[]>
  readonly date: () => number
}

/** Age up to which a deployment is finished. Restore points last seven days, so they show all that happened since. */
export const deploymentMs = 86_400_000

export class LiveMigrations {
  readonly #sources: LiveMigrationSources

  constructor(sources: LiveMigrationSources) {
    this.#sources = sources
  }

  /** Finishes the deployment of a version that has gone live. Faults: those of the chain and the databases. */
  async afterPublication(version: FunctionVersion): Promise<void> {
    for (const database of await this.#sources.migrationsOf(version)) {
      const target = await this.#sources.targetOf(version.label)
      // A plan would create the store of a site without data, and make this edge its home.
      if (!database.migratesLive || (await target.access.list()).length === 0) continue
      const { pending, isDue: isEmpty } = await planMigrations(database, 'if-empty', target)
      if (pending.length === 0 || isEmpty) continue
      if (await this.#isUnfinished(version, database, pending))
        await applyMigrations(database, 'if-continued', target).catch(error => {
          if (!isFault(error, 'input/invalid')) throw error
          target.onLog({ level: 'error', text: error.message })
        })
    }
  }

  /**
   * Gives an empty database the schema of the live version, and keeps a query from overtaking `afterPublication`.
   * Returns false for any other version, which may go live later. Faults: those of `applyMigrations`.
   */
  async beforeQuery(version: FunctionVersion, database: DatabaseOptions): Promise<boolean> {
    if (!this.#isLive(version)) return false
    const target = await this.#sources.targetOf(version.label)
    const { pending, isDue: isEmpty } = await planMigrations(database, 'if-empty', target)
    if (pending.length === 0) return true
    // A site must answer while the chain is unreachable.
    const isDue = isEmpty
      ? !(await this.#isEmptiedByRestore(version, database))
      : database.migratesLive && (await this.#isUnfinished(version, database, pending).catch(withoutFault))
    if (isDue) await applyMigrations(database, isEmpty ? 'if-empty' : 'if-continued', target)
    else reportMissing(database.name, pending, target)
    return true
  }

  /** Whether a recent deployment of this version brought the pending migrations, and they have never run. */
  async #isUnfinished(
    version: FunctionVersion,
    database: DatabaseOptions,
    pending: readonly string[],
  ): Promise<boolean> {
    const { label, root } = version
    const change = await this.#sources.sites.lastChangeOf(label)
    if (change.root === undefined) return false
    if (change.root !== root) throw new Fault('chain/unreachable', `the history of ${label} is not current`)
    if (change.isReturn || change.at < this.#sources.date() - deploymentMs) return false
    const previous = change.previousRoot
    if (previous !== undefined && (await this.#contains({ label, root: previous }, database, pending)))
      return false
    // The points are read last, so that a restore during the other lookups counts. So does one in the second of the
    // change, because a block's time does not tell which came first.
    const isUndone = (await this.#pointsOf(version, database)).some(point =>
      point.reason === 'migration'
        ? pending.some(name => listsName(point, name))
        : Date.parse(point.id) >= change.at,
    )
    return !isUndone && this.#isLive(version)
  }

  /** Whether a version has one of the pending migrations, with the same SQL. */
  async #contains(
    version: FunctionVersion,
    { name, migrations }: DatabaseOptions,
    pending: readonly string[],
  ): Promise<boolean> {
    const databases = (await this.#sources.migrationsOf(version).catch(withoutFault)) ?? []
    const files = databases.flatMap(database => (database.name === name ? database.migrations!.files : []))
    const sqlOf = new Map(files.map(file => [file.name, file.sql]))
    return migrations!.files.some(file => sqlOf.get(file.name) === file.sql && pending.includes(file.name))
  }

  async #isEmptiedByRestore(version: FunctionVersion, database: DatabaseOptions): Promise<boolean> {
    // An empty database has no data to lose.
    const points = await this.#pointsOf(version, database).catch(withoutFault)
    return points?.at(-1)?.reason === 'restore'
  }

  /** Returns the points before migrations, imports, deletions and restores, oldest first. */
  async #pointsOf({ label }: FunctionVersion, { name }: DatabaseOptions): Promise<RestorePoint[]> {
    const { access } = await this.#sources.targetOf(label)
    const { points } = await runOperation(access, name, 'points', {})
    return points.filter(({ database, reason }) => database === name && reason !== 'daily')
  }

  #isLive({ label, root }: FunctionVersion): boolean {
    return this.#sources.sites.rootOf(label) === root
  }
}

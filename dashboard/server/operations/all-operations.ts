// Everything that the page can ask for. The page takes the types of inputs and results from here.

import { mergeTables } from '../../../base/merge-tables.ts'
import type { InferInput } from '../../../base/schema.ts'
import * as features from '../../../features/operations.ts'
import { dnssecOperations } from './dnssec.ts'
import { domainImportOperations } from './domain-imports.ts'
import { domainOperations } from './domains.ts'
import { edgeOperations } from './edges.ts'
import { keyOperations } from './keys.ts'
import { memberOperations } from './members.ts'
import { monitoringOperations } from './monitoring.ts'
import type { Operation } from './operation.ts'
import { ruleOperations } from './rules.ts'
import { siteDataOperations } from './site-data.ts'
import { siteOperations } from './sites.ts'

export const operations = {
  ...keyOperations,
  ...memberOperations,
  ...siteDataOperations,
  ...siteOperations,
  ...ruleOperations,
  ...domainOperations,
  ...domainImportOperations,
  ...dnssecOperations,
  ...monitoringOperations,
  ...edgeOperations,
  ...mergeTables(features),
} satisfies Record<string, Operation>

export type OperationName = keyof typeof operations
export type NameOfKind<Kind> = {
  [Name in OperationName]: (typeof operations)[Name]['kind'] extends Kind ? Name : never
}[OperationName]
export type InputOf<Name extends OperationName> = InferInput<(typeof operations)[Name]['input']> &
  (Name extends NameOfKind<'reviewed'> ? { readonly shown: string } | { readonly dryRun: true } : unknown)
export type ResultOf<Name extends OperationName> = Sent<Awaited<ReturnType<(typeof operations)[Name]['run']>>>

/** An operation without a result sends null. */
type Sent<Result> = Result extends void ? null : Result

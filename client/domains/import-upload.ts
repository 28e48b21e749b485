// Replaces the records of a domain with those of an export that somebody else has sent.

import { askParent } from './ask-parent.ts'
import { openDomain } from './domain-session.ts'
import { type DomainImport, type ImportRequest, reviewImport, storeImport } from './import-domain.ts'
import { readUpload, type Upload } from './read-upload.ts'
import { unsignedWarnings } from './unsigned-warnings.ts'

export type UploadRequest = Upload & Omit<ImportRequest, 'file' | 'from' | 'tsigFile' | 'names'>

/** Faults as `importDomain`. */
export async function importUpload(request: UploadRequest): Promise<DomainImport> {
  await using session = await openDomain(request)
  const { zone, domain } = session
  await session.author()
  const parent = await askParent(zone.answering, zone.log.id)
  const review = await reviewImport(session, readUpload(request, domain).zone, request)
  request.onPlan?.(review.plan)
  const result = await storeImport(session, parent, review, request)
  const unsigned = request.unsigned ? unsignedWarnings(zone.log, parent) : []
  return { ...result, warnings: [...result.warnings, ...unsigned] }
}

// Signed records travel in JSON and in URLs as base64url.

import { decodeRecord, encodeRecord, type SignedRecord } from '../../../overlay/records/record.ts'

export const recordText = (record: SignedRecord): string =>
  Buffer.from(encodeRecord(record)).toString('base64url')

/** Fault bytes/malformed. */
export const parseRecordText = (text: string): SignedRecord => decodeRecord(Buffer.from(text, 'base64url'))

// Evaluates the preconditions of RFC 9110 §13 in the order of §13.2.2.
//
// Only entity tags count: files have no Last-Modified, so conditions on dates are ignored as §13.1.3 and §13.1.4
// require. If-Range belongs to the next step. If-None-Match also matches the tag of another coding of the same CID that
// the client accepts, whichever edge compressed it.

import { errorPage } from '../error-page.ts'
import { type IngressStep, required } from '../request-context.ts'
import { matchesStrongly, matchingTag } from '../semantics/entity-tag.ts'
import {
  type Field,
  fieldValue,
  type IngressResponse,
  isNamed,
  nothingDerived,
  type PreparedFields,
  type Representation,
} from '../semantics/message.ts'
import { acceptedCodings } from '../sites/accept-encoding.ts'
import { codingOfTag } from '../sites/compressed-variants.ts'

export function preconditions(): IngressStep {
  return (context, next) =>
    failedCondition(context.request.fields, required(context, 'representation')) ?? next(context)
}

/** Returns the 412 or 304 for a request with these fields; undefined if the representation is to be sent. */
export function failedCondition(
  request: readonly Field[],
  representation: Representation,
): IngressResponse | undefined {
  const { status, tag, cid, isNegotiated, derived } = representation
  if (status !== 200) return undefined
  const match = fieldValue(request, 'if-match')
  if (match !== undefined && !matchesStrongly(match, tag)) {
    return errorPage({
      status: 412,
      title: 'The site has changed',
      what: 'The request requires an older version of this file.',
      meaning: 'Its owner has published a new version.',
      hint: 'Restart the download.',
    })
  }
  const noneMatch = fieldValue(request, 'if-none-match')
  if (noneMatch === undefined) return undefined
  const isAccepted = (other: string): boolean => {
    const coding = codingOfTag(other, cid)
    const accepted = acceptedCodings(isNegotiated ? fieldValue(request, 'accept-encoding') : undefined)
    return coding !== undefined && accepted.includes(coding)
  }
  const matched = noneMatch === tag ? tag : matchingTag(noneMatch, tag, isAccepted)
  if (matched === undefined) return undefined
  const own = (derived.notModified ??= notModified(representation)).fields
  const fields = matched === tag ? own : own.with(0, ['ETag', matched])
  return { status: 304, fields, body: undefined, sizeBytes: 0, representation }
}

function notModified({ fields, tag, coding }: Representation): PreparedFields {
  const isKept = ([name]: Field): boolean =>
    name !== 'ETag' &&
    !isNamed(name, 'content-type') &&
    (name !== 'Content-Encoding' || coding === 'identity')
  return { fields: [['ETag', tag], ...fields.filter(isKept)], derived: nothingDerived() }
}

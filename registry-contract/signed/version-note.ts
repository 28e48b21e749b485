// A publisher's signed statement that a version is a preview of a site, or which versions the site keeps (EIP-191).
//
// Edges run the code of these versions with the site's secrets, and pass notes on to each other. The signature keeps an
// edge from inventing one.

import { textToSign } from '../../base/signed-texts.ts'
import type { VersionNote } from './noted-versions.ts'
import { signerOfText } from './signed-text.ts'

export function noteText(network: string, name: string, note: Omit<VersionNote, 'signature'>): string {
  const version = note.versions.map(
    ({ root, branch, commit, isModified, message }) =>
      `${root} ${JSON.stringify({ branch, commit, isModified, message })}`,
  )
  return textToSign(note.isPreview ? 'INXT preview' : 'INXT kept versions', {
    name,
    network,
    at: new Date(note.at),
    version,
  })
}

/** Returns the address that signed, in lower case, or undefined for an invalid signature. */
export function signerOfNote(network: string, name: string, note: VersionNote): string | undefined {
  return signerOfText(noteText(network, name, note), note.signature)
}

// Bytes of a body that lie in files: a server can let the kernel send them, without reading them.

/** Identifies the bytes of a file whose hash was verified. Every later change of the file changes it. */
export interface FileVersion {
  readonly inode: number
  readonly sizeBytes: number
  /** `ctimeMs`, which no program can set. */
  readonly changedAt: number
}

export interface StoredFile {
  readonly path: string
  readonly version: FileVersion
}

/** Bytes [start, end) of a file. */
export interface FilePart extends StoredFile {
  readonly start: number
  readonly end: number
}

/** Consecutive bytes of a body. */
export interface FileRun {
  readonly parts: readonly FilePart[]
  /** Total length of all parts. */
  readonly length: number
  /** Set by the server. The body's source resumes after these bytes. */
  sentBytes: number
}

/** A part of a body: its bytes, or the files that contain them. */
export type BodyPart = Uint8Array | FileRun

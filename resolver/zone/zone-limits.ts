// The limits of a zone file. Below them, reading and checking a zone takes time in proportion to its records.

export const zoneLimits = {
  /** A million records take about 60 MB. A file counts each time that it is included. */
  textBytesMax: 256 * 1024 * 1024,
  recordsMax: 2_000_000,
  /** The largest record has 65,535 octets, and an escape takes four characters for one octet. */
  entryBytesMax: 300_000,
  includesMax: 10_000,
  includeDepthMax: 10,
  /** All `$GENERATE` of a zone count together. A /16 network has 65,536 addresses. */
  generatedMax: 300_000,
  generatedBytesMax: 64 * 1024 * 1024,
  /** Each query for a name passes its types, of which about 100 are defined. */
  typesPerNameMax: 256,
  /** A larger RRset does not fit into a message, not even over TCP. */
  setBytesMax: 65_535,
} as const

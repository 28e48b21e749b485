// The limits of a zone file. Below them, reading and checking a zone takes time in proportion to its records.

export const zoneLimits = {
  /** A million records take about 60 MB. A file counts each time that it is included. */
  textBytesMax: 256 * 1024 * 1024,
  recordsMax: 2_000_000,
  /** Room for the largest record: 65,535 octets, each escaped as four characters. */
  entryBytesMax: 300_000,
  includesMax: 10_000,
  includeDepthMax: 10,
  /** All `$GENERATE` of a zone count together. A /16 network has 65,536 addresses. */
  generatedMax: 300_000,
  generatedBytesMax: 64 * 1024 * 1024,
  /** Limited because each query scans the name's types. About 100 types are defined. */
  typesPerNameMax: 256,
  /** A larger RRset does not fit into a message, not even over TCP. */
  setBytesMax: 65_535,
} as const

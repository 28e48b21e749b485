// Answers of the local resolver that the add-on sends by itself: to packets that equal an earlier one in everything but
// the id and the letter case of the name. Programs build the same packet each time that they ask.
//
// Each answer belongs to a group of clients with the same rules. Only JavaScript knows who may use the resolver, and
// with which rules, so it admits each client to its group for a short time.
//
// JavaScript fills and clears the table, and only its thread reads it
// (local-resolver/recursive/io/repeated-answers.ts).

#pragma once

#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

namespace {

constexpr uint64_t kSecondNs = 1000 * 1000 * 1000;
/** Longer queries have options, and longer answers are rare. */
constexpr size_t kQueryWords = 16;
constexpr size_t kAnswerBytesMax = 512;
constexpr size_t kTtlsMax = 14;
/** An answer can be in two buckets of four adjacent entries. With one bucket, 6 % of 10,000 answers found no room. */
constexpr uint32_t kBucketEntries = 4;
constexpr uint32_t kEntriesPerKey = 2 * kBucketEntries;
constexpr size_t kIdBytes = 2;
constexpr size_t kNameAt = 12;
constexpr uint32_t kClients = 1024;
constexpr uint32_t kSentMax = 256;

struct Client {
  uint32_t generation;
  uint32_t group;
  uint64_t ends_ns;
  uint32_t address_bytes;
  uint8_t address[16];
};

/** A note of an answer, for the counts and the log. JavaScript reads it as part of a Float64Array. */
struct Sent {
  /** System time. */
  double at_ms;
  double entry;
  double client;
};

/** A packet in words of eight octets, without its id and capital letters. The rest of the last word is 0. */
struct Query {
  uint64_t words[kQueryWords];
  size_t bytes;
  size_t count;
  size_t name_bytes;
  uint32_t group;
  uint32_t hash;

  /** Returns false for a packet that is too long for the table. */
  bool Read(const uint8_t* packet, size_t packet_bytes, uint32_t client_group) {
    if (packet_bytes < 12 || packet_bytes > sizeof(words)) return false;
    group = client_group;
    bytes = packet_bytes;
    count = (bytes + 7) / 8;
    words[count - 1] = 0;
    memcpy(words, packet, bytes);
    memset(words, 0, kIdBytes);
    uint8_t* octets = reinterpret_cast<uint8_t*>(words);
    size_t at = kNameAt;
    // Label lengths are below the codes of letters. A name with a zero inside is only compared more strictly.
    for (; at < bytes && octets[at] != 0; at++) octets[at] |= (static_cast<uint8_t>(octets[at] - 'A') < 26) << 5;
    name_bytes = at - kNameAt;
    uint64_t mixed = static_cast<uint64_t>(group) << 32 | bytes;
    for (size_t i = 0; i < count; i++) {
      mixed = (mixed ^ words[i]) * 0x9e3779b97f4a7c15u;
      mixed ^= mixed >> 32;
    }
    hash = static_cast<uint32_t>(mixed);
    return true;
  }
};

struct Aging {
  /** The TTLs of the answer had their values at this time. */
  uint64_t stored_ns;
  /** JavaScript has to answer again from this time on. */
  uint64_t ends_ns;
  uint32_t ttl_count;
  uint16_t ttls_at[kTtlsMax];
};

struct Entry {
  uint32_t generation;
  uint32_t group;
  /** The entry was sent since the last attempt to replace it. */
  bool is_used;
  uint16_t query_bytes;
  uint16_t answer_bytes;
  Aging aging;
  /** The answer begins in the word after the query, so that a usual entry takes three cache lines. */
  uint64_t words[kQueryWords + kAnswerBytesMax / 8];
};

class RepeatedAnswers {
 public:
  /** The JavaScript object owns the table, and so does each socket that uses it. */
  int owners;
  /** Answers since JavaScript last took the notes. While there is no room for a note, JavaScript answers. */
  Sent sent[kSentMax];
  uint32_t sent_count;

  /** `size` must be a power of two. */
  static RepeatedAnswers* Create(uint32_t size) {
    RepeatedAnswers* table = static_cast<RepeatedAnswers*>(calloc(1, sizeof(RepeatedAnswers)));
    if (table == nullptr) return nullptr;
    table->owners = 1;
    table->size_ = size;
    table->generation_ = 1;
    table->hashes_ = static_cast<uint32_t*>(calloc(size, sizeof(uint32_t)));
    table->entries_ = static_cast<Entry*>(calloc(size, sizeof(Entry)));
    if (table->hashes_ != nullptr && table->entries_ != nullptr) return table;
    table->Release();
    return nullptr;
  }

  void Release() {
    if (--owners > 0) return;
    free(hashes_);
    free(entries_);
    free(this);
  }

  void Clear() { generation_++; }

  /** Returns the number of the client, which it may take over from another one. An address has 4 or 16 octets. */
  uint32_t Admit(const uint8_t* address, size_t address_bytes, uint32_t group, uint64_t ends_ns) {
    const uint32_t number = ClientNumber(address, address_bytes);
    clients_[number] = {generation_, group, ends_ns, static_cast<uint32_t>(address_bytes), {}};
    memcpy(clients_[number].address, address, address_bytes);
    return number;
  }

  /** Returns the number of the entry, or -1 if there is no room. */
  int32_t Set(const Query& query, const uint8_t* answer, size_t answer_bytes, const Aging& aging) {
    const uint32_t at = Replaceable(query.hash);
    if (at == size_) return -1;
    Entry& entry = entries_[at];
    hashes_[at] = query.hash;
    entry.generation = generation_;
    entry.group = query.group;
    entry.query_bytes = static_cast<uint16_t>(query.bytes);
    entry.answer_bytes = static_cast<uint16_t>(answer_bytes);
    entry.aging = aging;
    memcpy(entry.words, query.words, query.count * 8);
    memcpy(entry.words + query.count, answer, answer_bytes);
    return static_cast<int32_t>(at);
  }

  /** Writes the answer to `output` and returns its size, or 0 if JavaScript has to answer. */
  size_t Find(const sockaddr_in6& from, const uint8_t* packet, size_t bytes, uint8_t* output, uint64_t now_ns,
              double date_ms) {
    const Client* client = Admitted(from, now_ns);
    Query query;
    if (client == nullptr || sent_count == kSentMax || !query.Read(packet, bytes, client->group)) return 0;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Candidate(query.hash, i);
      if (hashes_[at] != query.hash) continue;
      Entry& entry = entries_[at];
      if (entry.generation != generation_ || entry.group != query.group || now_ns >= entry.aging.ends_ns) continue;
      if (entry.query_bytes != bytes || memcmp(entry.words, query.words, query.count * 8) != 0) continue;
      entry.is_used = true;
      sent[sent_count++] = {date_ms, static_cast<double>(at), static_cast<double>(client - clients_)};
      memcpy(output, entry.words + query.count, entry.answer_bytes);
      memcpy(output, packet, kIdBytes);
      if (entry.answer_bytes >= kNameAt + query.name_bytes)
        memcpy(output + kNameAt, packet + kNameAt, query.name_bytes);
      CountDown(entry.aging, output, now_ns);
      return entry.answer_bytes;
    }
    return 0;
  }

 private:
  /** The devices of one IPv4 network of up to 1,024 addresses get different numbers. */
  static uint32_t ClientNumber(const uint8_t* address, size_t bytes) {
    return (address[bytes - 2] << 8 | address[bytes - 1]) % kClients;
  }

  /** Returns null for a client that is not admitted now. */
  const Client* Admitted(const sockaddr_in6& name, uint64_t now_ns) const {
    const bool is_ipv4 = name.sin6_family == AF_INET;
    const in_addr* ipv4 = &reinterpret_cast<const sockaddr_in*>(&name)->sin_addr;
    const uint8_t* address = is_ipv4 ? reinterpret_cast<const uint8_t*>(ipv4) : name.sin6_addr.s6_addr;
    const size_t bytes = is_ipv4 ? 4 : 16;
    const Client& client = clients_[ClientNumber(address, bytes)];
    if (client.generation != generation_ || now_ns >= client.ends_ns) return nullptr;
    return client.address_bytes == bytes && memcmp(client.address, address, bytes) == 0 ? &client : nullptr;
  }

  /** Returns the entry number `i` of those that can hold an answer. */
  uint32_t Candidate(uint32_t hash, uint32_t i) const {
    const uint32_t bucket = i < kBucketEntries ? hash : hash >> 16 | hash << 16;
    return (bucket & (size_ - 1) & ~(kBucketEntries - 1)) + i % kBucketEntries;
  }

  /**
   * Returns an outdated entry in the bucket that has more of them, or one that was not used lately. If there is none,
   * it returns the size of the table, and all candidates have to be used again to stay.
   */
  uint32_t Replaceable(uint32_t hash) {
    uint32_t outdated[] = {size_, size_}, counts[] = {0, 0}, unused = size_;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) {
      const uint32_t at = Candidate(hash, i), bucket = i / kBucketEntries;
      if (entries_[at].generation != generation_) {
        outdated[bucket] = at;
        counts[bucket]++;
      } else if (hashes_[at] == hash) {
        return at;
      } else if (!entries_[at].is_used) {
        unused = at;
      }
    }
    if (counts[0] + counts[1] > 0) return outdated[counts[1] > counts[0]];
    if (unused != size_) return unused;
    for (uint32_t i = 0; i < kEntriesPerKey; i++) entries_[Candidate(hash, i)].is_used = false;
    return size_;
  }

  static void CountDown(const Aging& aging, uint8_t* answer, uint64_t now_ns) {
    const uint64_t age_s = (now_ns - aging.stored_ns) / kSecondNs;
    if (age_s == 0) return;
    for (uint32_t i = 0; i < aging.ttl_count; i++) {
      uint32_t ttl;
      memcpy(&ttl, answer + aging.ttls_at[i], 4);
      ttl = ntohl(ttl);
      ttl = htonl(ttl > age_s ? ttl - static_cast<uint32_t>(age_s) : 0);
      memcpy(answer + aging.ttls_at[i], &ttl, 4);
    }
  }

  /** The hashes lie apart from the entries, so that one cache line shows which entry may have the answer. */
  uint32_t* hashes_;
  Entry* entries_;
  uint32_t size_;
  Client clients_[kClients];
  /** Entries and clients of earlier generations do not count. */
  uint32_t generation_;
};

}  // namespace

package strong

import (
	"errors"
	"hash/crc32"
	"io"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"shoal/internal/binread"
	"shoal/internal/causal"
	"shoal/internal/wire"
	"shoal/ring"
)

// A snapshot travels in chunks, of which one is unanswered at a time. A chunk has the transfer's ID, its own number,
// whether it is the last, the checksum of all chunks so far, and its content. Chunk 0 holds Raft's snapshot message,
// and the others hold rows.

var checksums = crc32.MakeTable(crc32.Castagnoli)

// transferTimeout ends a transfer that makes no progress, in ms.
const transferTimeout = 10_000

// sender sends a snapshot to one replica.
type sender struct {
	*env
	db         int
	generation uint64
	id         uint64
	to         member
	rows       RowReader

	number  uint64 // of the current chunk
	sum     uint32
	message []byte // the current chunk; nil while a job reads the next
	last    bool
	resend  transit
	giveUp  transit
	// resends counts the repeated chunks of the whole transfer. Each doubles the wait for an answer, because on a slow
	// link every copy delays the next chunk.
	resends uint

	ended, complete bool
	err             error // of a row that cannot be read
}

func newSender(e *env, db int, generation uint64, to member, rows RowReader, raftMessage []byte) *sender {
	s := &sender{env: e, db: db, generation: generation, id: e.newID(), to: to, rows: rows}
	s.sendChunk(raftMessage)
	return s
}

func (s *sender) sendChunk(content []byte) {
	s.sum = crc32.Update(s.sum, checksums, content)
	b := newMessage(msgChunk, s.db, s.generation, len(content))
	s.message = append(appendNumbers(b, s.id, s.number, bit(s.last), uint64(s.sum)), content...)
	s.giveUp, s.resend = s.beginTransit(transferTimeout, len(content)), transit{}
	s.tick()
}

func (s *sender) tick() {
	s.follow(&s.giveUp, s.to.node)
	s.follow(&s.resend, s.to.node)
	switch {
	case s.message == nil:
	case s.now >= s.giveUp.until:
		s.ended = true
	case s.now >= s.resend.until:
		if s.resend.until != 0 && s.times(s.db).resendChunkAfter<<(s.resends+1) < transferTimeout/2 {
			s.resends++
		}
		s.send(s.to.node, s.message)
		s.resend = s.beginTransit(s.times(s.db).resendChunkAfter<<s.resends, len(s.message))
	}
}

// onAnswer takes the number of the chunk that the receiver wants next. 0 means that it has dropped the transfer.
func (s *sender) onAnswer(wanted uint64) {
	switch {
	case s.message == nil || s.ended:
	case wanted == 0:
		s.ended = true
	case wanted != s.number+1:
	case s.last:
		s.ended, s.complete = true, true
	default:
		s.number, s.message = wanted, nil
		s.readChunk()
	}
}

// readChunk reads rows outside the tick, because they may be on disk, and large.
func (s *sender) readChunk() {
	var content []byte
	var readErr error
	rows, limit := s.rows, s.cfg.Limits.Chunk
	s.jobs.Add(wire.Job{
		Run: func() {
			for len(content) < limit && readErr == nil {
				var key []byte
				var row causal.Row
				if key, row, readErr = rows.Next(); readErr == nil && (len(row.Versions) > 0 || row.Large()) {
					content, _ = appendRow(content, key, row.Flat())
				}
			}
		},
		Done: func(now int64, fault error) (again bool) {
			s.now, s.last = max(s.now, now), readErr == io.EOF
			s.touch(s.db)
			switch {
			case s.ended:
				rows.Close()
			case fault != nil || readErr != nil && !s.last:
				s.ended, s.err, s.message = true, errors.Join(fault, readErr), []byte{}
			default:
				s.sendChunk(content)
			}
			return false
		},
	})
}

// close ends the transfer. If a job is reading rows, it releases them.
func (s *sender) close() {
	s.ended = true
	if s.message != nil {
		s.rows.Close()
	}
}

// receiver fills the spare partition with a snapshot.
type receiver struct {
	disk       *disk
	generation uint64

	from     ring.NodeID // 0: there is no transfer
	id       uint64
	wanted   uint64 // the next chunk
	sum      uint32
	giveUpAt int64
	message  *pb.Message
	state    state
}

// take handles a chunk for the replica with the given ID. After the last one it returns Raft's snapshot message.
func (r *receiver) take(from ring.NodeID, replica uint64, body *binread.Reader) (complete *pb.Message) {
	id, number, last, sum := body.Uvarint(), body.Uvarint(), body.Bool(), uint32(body.Uvarint())
	d, known := r.disk, r.from == from && r.id == id
	answer := func(wanted uint64) {
		d.send(from, appendNumbers(newMessage(msgChunked, d.db, r.generation, 0), id, wanted))
	}
	switch {
	case body.Failed() || d.health.DiskFull:
		return nil
	case known && number < r.wanted:
		answer(r.wanted)
		return nil
	case !known && number > 0:
		answer(0)
		return nil
	case !known:
		r.abort()
		if !d.prepareSpare() {
			return nil // the sender repeats the chunk
		}
		r.from, r.id = from, id
	}
	r.sum = crc32.Update(r.sum, checksums, body.Rest())
	if number != r.wanted || r.sum != sum || !r.store(replica, body) {
		r.abort()
		answer(0)
		return nil
	}
	r.wanted, r.giveUpAt = number+1, d.now+transferTimeout+d.cfg.Travel.Time(d.cfg.MaxRow)
	answer(r.wanted)
	if last {
		return r.message
	}
	return nil
}

func (r *receiver) store(replica uint64, content *binread.Reader) (ok bool) {
	if r.wanted == 0 {
		r.message = &pb.Message{}
		err := proto.Unmarshal(content.Rest(), r.message)
		data := binread.New(r.message.GetSnapshot().GetData())
		r.state = readState(data)
		return err == nil && !data.Failed() && r.message.GetType() == pb.MsgSnap && r.message.GetTo() == replica
	}
	var arena causal.Arena
	for content.More() {
		key, row := readRow(content, &arena)
		if content.Failed() || row.Delta != nil {
			return false
		}
		r.disk.store.Keep(wire.Ref{Partition: r.disk.spare(), Slot: ring.SlotOf(key), Key: key}, row)
	}
	return true
}

func (r *receiver) tick() {
	if r.from != 0 && r.disk.now >= r.giveUpAt {
		r.abort()
	}
}

// abort ends the transfer, if there is one, and leaves the spare partition to disk.clean.
func (r *receiver) abort() {
	*r = receiver{disk: r.disk, generation: r.generation}
	r.disk.filling = false
}

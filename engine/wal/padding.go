package wal

// blockSize is that of common file systems, and of the page cache.
const blockSize = 4 << 10

// maxPadded is the size up to which a record is worth copying to pad it.
const maxPadded = 64 << 10

// write writes a record at the end of a segment. If the record enters a new block, zeros fill the rest of that block:
//
//   - The later records of the block do not make the file longer, so their fsyncs need not write its inode.
//   - In a reused file that has left the page cache, the kernel need not first read the block while the tick waits.
//
// The disk is sent whole blocks anyway. At least HeaderSize zeros follow a record, because recovery takes fewer bytes
// at the end of a file for a torn record.
func (l *Log) write(s *segment, record []byte) error {
	end, zeros := s.at+int64(len(record)), s.zeros
	if end+HeaderSize > zeros && len(record) <= maxPadded && !s.scant {
		zeros = (end + HeaderSize + blockSize - 1) / blockSize * blockSize
		l.padded = append(l.padded[:0], record...)
		l.padded = append(l.padded, make([]byte, zeros-end)...)
		record = l.padded
	}
	if _, err := s.write.WriteAt(record, s.at); err != nil {
		return err
	}
	s.zeros = zeros
	return nil
}

// Command sqlite serves the values of an SQLite database over HTTP.
package main

import (
	"database/sql"
	"errors"
	"flag"
	"log"
	"strings"

	_ "modernc.org/sqlite"

	"tribune/examples/values"
)

var journal = flag.String("journal", "delete", "SQLite's journal_mode")

// readError is in the result of an integrity check that could not read a page: SQLITE_IOERR_CORRUPTFS, which stands for EIO.
const readError = "error code=8458"

type store struct{ db *sql.DB }

// Get implements values.Store.
func (s store) Get(key string) (value string, err error) {
	err = s.db.QueryRow("SELECT value FROM pairs WHERE key = ?", key).Scan(&value)
	if errors.Is(err, sql.ErrNoRows) {
		return "", nil
	}
	return value, err
}

// Put implements values.Store.
func (s store) Put(key, value string) error {
	_, err := s.db.Exec("INSERT OR REPLACE INTO pairs VALUES (?, ?)", key, value)
	return err
}

func main() {
	flag.Parse()
	db, err := open()
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(values.Serve(store{db}))
}

// open opens the database and checks it. With journal_mode=delete, SQLite commits a transaction by
// removing the journal, and syncs that removal only with synchronous=extra. With synchronous=full,
// a power failure right after a transaction may undo it.
func open() (*sql.DB, error) {
	const settings = "_pragma=busy_timeout(5000)&_pragma=synchronous(extra)&_pragma=journal_mode"
	db, err := sql.Open("sqlite", "file:values.db?"+settings+"("+*journal+")")
	if err != nil {
		return nil, err
	}
	var result string
	if err := db.QueryRow("PRAGMA integrity_check").Scan(&result); err != nil {
		return nil, err
	}
	if strings.Contains(result, readError) { // it says nothing about the data, so the next start checks again
		return nil, errors.New(result)
	}
	if result != "ok" {
		log.Panic(result) // a damaged database must fail the run
	}
	_, err = db.Exec("CREATE TABLE IF NOT EXISTS pairs (key TEXT PRIMARY KEY, value TEXT)")
	return db, err
}

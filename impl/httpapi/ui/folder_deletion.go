package ui

import (
	"context"
	"net/http"
	"strconv"
	"strings"

	"tribune/impl/base/fault"
)

// folderDeletion describes what deleting a folder would remove. It has a page of its own, because counting
// the locks reads all values below the folder.
type folderDeletion struct {
	confirmation
	Folder       string
	Keys, Locked int
}

// folderDeletion describes the deletion of the folder in the URL.
func (v *visit) folderDeletion(ctx context.Context) (folderDeletion, error) {
	d := folderDeletion{Folder: v.key()}
	// The API deletes by prefix: "app" would include "app2/", and "" all keys.
	if !strings.HasSuffix(d.Folder, "/") {
		return d, errorf(http.StatusBadRequest, "%q is not a folder: the name must end in a slash.", d.Folder)
	}
	var newest uint64 // not of changed values, or a busy folder could never be deleted
	err := v.eachEntry(ctx, d.Folder, func(e entryState) {
		d.Keys++
		if e.Session != "" {
			d.Locked++
		}
		newest = max(newest, e.CreateIndex)
	})
	if err != nil {
		return d, err
	}
	if d.Keys == 0 {
		return d, v.notFoundError("folder", d.Folder)
	}
	d.confirmation = v.confirmation(
		fact{number(d.Keys), "The number of keys has changed from OLD to NEW."},
		fact{number(d.Locked), "The number of locked keys has changed from OLD to NEW."},
		fact{strconv.FormatUint(newest, 10), "A key was created or deleted."},
	)
	return d, nil
}

func (d folderDeletion) view() view {
	return view{template: "delete-folder", Title: "Delete the folder " + d.Folder, Static: true, Data: d, status: d.status()}
}

func deleteFolderPage(ctx context.Context, v *visit) (view, error) {
	d, err := v.folderDeletion(ctx)
	return d.view(), err
}

func deleteFolder(ctx context.Context, v *visit) (view, error) {
	d, err := v.folderDeletion(ctx)
	if err != nil || d.Outdated {
		return d.view(), err
	}
	err = v.deleteTree(ctx, d.Folder)
	if err != nil && strings.Contains(err.Error(), fault.TextPermissionDenied) {
		// The API names only the folder, which the token may well be allowed to write.
		err = errorf(http.StatusForbidden, "Nothing was deleted. Your token needs key:write on %q, and no rule may give it "+
			"less on a subfolder or key, even one that you cannot see or that does not exist. %v", d.Folder, err)
	}
	return redirect(v.KeyLink("kv", parent(d.Folder))), err
}
